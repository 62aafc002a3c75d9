package ledger

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/leadership-journal/journald/replay/seal"
)

const (
	keysKey = "keys" // a public key on each line, the oldest first
	maxKeys = 256
)

// Keys returns the newest public key of each instance, and the keys that those
// have replaced. Whoever can write to the bucket can add one.
func (p *Prover) Keys(ctx context.Context) (current, former []string, err error) {
	current, former, _, err = p.store.keys(ctx)
	return current, former, err
}

func (s *Store) keys(ctx context.Context) (current, former []string, revision uint64, err error) {
	value, revision, err := s.get(ctx, keysKey)
	if err != nil && !errors.Is(err, ErrNone) {
		return nil, nil, 0, err
	}
	for key := range strings.FieldsSeq(string(value)) {
		if seal.CheckVerifiers(key) != nil {
			continue // one damaged line must not hide the other keys
		}
		if i := slices.IndexFunc(current, func(k string) bool { return ownerOf(k) == ownerOf(key) }); i >= 0 {
			former = append(former, current[i])
			current = slices.Delete(current, i, i+1)
		}
		current = append(current, key)
	}
	return current, former, revision, nil
}

func ownerOf(key string) string {
	name, _, _ := strings.Cut(key, "+")
	return seal.OriginOf(name)
}

// AddKey makes a public key the current one of its instance. It does not create
// the bucket, because the [Sealer] would then miss the loss of its tiles.
func (s *Store) AddKey(ctx context.Context, key string) error {
	for {
		current, former, revision, err := s.keys(ctx)
		if err != nil || slices.Contains(current, key) {
			return err
		}
		former = slices.DeleteFunc(former, func(k string) bool { return k == key })
		all := slices.Concat(former, current, []string{key})
		err = s.put(ctx, keysKey, []byte(strings.Join(all[max(len(all)-maxKeys, 0):], "\n")), revision)
		if !errors.Is(err, errWrongRevision) {
			return err
		}
	}
}
