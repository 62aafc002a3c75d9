package consul

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/observer/keys"
)

// followedKey is a key that is read between the lists, even while it does not exist.
type followedKey struct {
	last      *keyValue // as last reported, or nil
	isMissing bool      // at the last read
	acquired  uint64    // see [keys.Key]
	usedAt    time.Time

	// hasBulk is set if its name is the beginning of other keys, which a read of its tree would download.
	hasBulk bool
}

// semaphoreFlags marks the keys of a semaphore, as in Consul's package api. Each
// contender holds one, so they name no leader.
const semaphoreFlags = 0xe0f69a2baa414de0

// choose follows the keys of the elections in a list, and drops those that are out of use.
func (s *Store) choose(all listing) error {
	if all.err != nil {
		return fmt.Errorf("list the keys: %w", all.err)
	}
	s.hasListed, s.isEmpty, s.listIndex = true, len(all.keys) == 0, all.index
	var others []string
	for i := range all.keys {
		k := &all.keys[i]
		election := s.selection.Election(s.relative(k.Key), new(followedKey).convert(k))
		if election == "" || k.Flags == semaphoreFlags || (k.Session == "" && len(k.Value) == 0) {
			others = append(others, k.Key)
			continue
		}
		s.follow(k.Key)
		s.follow(s.prefix + election)
	}
	for name, f := range s.followed {
		next, _ := slices.BinarySearch(others, name+"\x00")
		f.hasBulk = next < len(others) && strings.HasPrefix(others[next], name)
		if time.Since(f.usedAt) > 2*listEvery && f.holder() == "" && !s.selection.IsListed(s.relative(name)) {
			delete(s.followed, name)
		}
	}
	return nil
}

func (s *Store) follow(name string) {
	if s.followed[name] == nil {
		s.followed[name], s.readIndex = &followedKey{}, 0
	}
	s.followed[name].usedAt = time.Now()
}

func (s *Store) relative(name string) string { return strings.TrimPrefix(name, s.prefix) }

// readFollowed returns those of the followed keys that exist or may not be read. Only the read
// of a single key tells the latter from a missing one.
func (s *Store) readFollowed(ctx context.Context, checksRights bool) (map[string]*keyValue, error) {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(s.followed)), func(name string) bool { return s.followed[name].hasBulk })
	trees, err := s.client.trees(ctx, names)
	isRefused := isForbidden(err) // an agent that allows no writes takes each transaction for one
	if err != nil && !isRefused {
		return nil, err
	}
	found := map[string]*keyValue{}
	for name, f := range s.followed {
		k := trees[name]
		switch {
		case k != nil:
		case isRefused, f.hasBulk, !f.isMissing && !f.isUnreadable(), checksRights && s.selection.IsListed(s.relative(name)):
			if k, _, err = s.client.key(ctx, name); isForbidden(err) {
				k = &keyValue{isUnreadable: true}
			} else if err != nil {
				return nil, err
			}
		case !f.isMissing:
			k = f.last
		}
		if f.isMissing = k == nil; k != nil {
			found[name] = k
		}
	}
	return found, nil
}

func (f *followedKey) isUnreadable() bool { return f.last != nil && f.last.isUnreadable }

func (f *followedKey) holder() string { return cmp.Or(f.last, &keyValue{}).Session }

// convert returns the next state of the key.
func (f *followedKey) convert(k *keyValue) *keys.Key {
	key := &keys.Key{Value: k.Value, Owner: k.Session, IsUnreadable: k.isUnreadable}
	if k.LockIndex == 0 && k.Session == "" && f.acquired == 0 {
		return key // not a lock
	}

	// LockIndex alone does not identify an acquisition. Patroni deletes its key
	// and creates it again with the same session, which resets LockIndex.
	key.Acquired = k.CreateIndex + k.LockIndex
	// A plain write resets it too, although the key stays held.
	if key.IsRecounted = k.Session != "" && k.LockIndex == 0; key.IsRecounted && f.holder() == k.Session {
		key.Acquired = max(key.Acquired, f.acquired)
	}
	return key
}
