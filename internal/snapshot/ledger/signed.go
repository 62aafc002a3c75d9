package ledger

import (
	"context"
	"errors"
	"fmt"

	"encoding/json/v2"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/leadership-journal/journald/replay/seal"
)

// Signed is a checkpoint, the Merkle root of the journal up to some record,
// together with its signature. The store keeps only the newest one.
type Signed struct {
	seal.Checkpoint
	Note []byte // the signed note
	Key  string // public key of the signer, which need not be trusted

	// Tail holds the concatenated hashes of the last Size%256 records. The
	// store has all earlier hashes in complete blocks of 256 (tiles).
	Tail []byte
}

// newestKey is the key of the checkpoint in the bucket.
const newestKey = "checkpoint"

// storedCheckpoint is a Signed as JSON in the store.
type storedCheckpoint struct {
	Note string `json:"note"`
	Key  string `json:"key"`
	Tail []byte `json:"tail"`
}

// Newest returns the stored checkpoint. The error wraps [ErrNone] if there is
// none, and [seal.ErrAltered] if it was changed or can't be read.
func (s *Store) Newest(ctx context.Context) (*Signed, error) {
	signed, _, err := s.getNewest(ctx)
	return signed, err
}

// getNewest returns the stored checkpoint, and the revision of its key in the
// bucket.
func (s *Store) getNewest(ctx context.Context) (*Signed, uint64, error) {
	value, revision, err := s.get(ctx, newestKey)
	if err != nil {
		return nil, 0, err
	}
	signed, err := parseSigned(value)
	if err != nil {
		return nil, revision, fmt.Errorf("read the newest checkpoint in the bucket %s: %w: %w",
			Bucket, seal.ErrAltered, err)
	}
	return signed, revision, nil
}

// parseSigned parses a stored checkpoint. It verifies the signature with the
// public key that is stored beside it. That key need not be a trusted one.
func parseSigned(value []byte) (*Signed, error) {
	var stored storedCheckpoint
	if err := json.Unmarshal(value, &stored); err != nil {
		return nil, err
	}
	c, err := seal.Open([]byte(stored.Note), stored.Key)
	if err != nil {
		return nil, err
	}

	tailLength := c.Size % seal.TileWidth
	if uint64(len(stored.Tail)) != tailLength*tlog.HashSize {
		return nil, fmt.Errorf("a tail of %d bytes doesn't have the hashes of the newest %d records of %d",
			len(stored.Tail), tailLength, c.Size)
	}
	return &Signed{Checkpoint: c, Note: []byte(stored.Note), Key: stored.Key, Tail: stored.Tail}, nil
}

// publish stores next unless the stored checkpoint covers at least as many
// records, and reports whether it did. It first calls check with the checkpoint
// to be replaced, and gives up if that fails.
//
// Two instances may publish at once during a failover. The write is therefore a
// compare-and-swap, so the stored checkpoint never moves backward.
func (s *Store) publish(ctx context.Context, next *Signed, check func(*Signed) error) (bool, error) {
	stored := storedCheckpoint{Note: string(next.Note), Key: next.Key, Tail: next.Tail}
	value, err := json.Marshal(stored)
	if err != nil {
		return false, fmt.Errorf("write the checkpoint of %d records: %w", next.Size, err)
	}

	for {
		current, revision, err := s.getNewest(ctx)
		switch {
		case errors.Is(err, ErrNone):
			// This is the first checkpoint. Revision 0 creates the key.
		case err != nil:
			return false, err
		case current.Size >= next.Size:
			return false, nil
		default:
			if err := check(current); err != nil {
				return false, err
			}
		}

		err = s.put(ctx, newestKey, value, revision)
		if !errors.Is(err, errWrongRevision) {
			return err == nil, err
		}
	}
}
