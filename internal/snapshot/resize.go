package snapshot

import (
	"context"
	"errors"
	"fmt"

	"github.com/nats-io/nats.go/jetstream"
)

// Resize gives an existing bucket the size [Options.MaxBytes]. It first removes the snapshots that don't fit.
func (s *Store) Resize(ctx context.Context) error {
	bucket, err := s.js.Stream(ctx, streamName)
	if errors.Is(err, jetstream.ErrStreamNotFound) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("read the size of the snapshots' bucket: %w", err)
	}
	config := bucket.CachedInfo().Config
	if config.MaxBytes == s.opts.MaxBytes {
		return nil
	}

	// NATS would remove the oldest parts, and leave snapshots that can't be read.
	if size := uint64(s.opts.MaxBytes); bucket.CachedInfo().State.Bytes > size { //nolint:gosec // it is positive
		if err := s.thinOut(ctx, roomIn(size)); err != nil {
			return err
		}
	}
	config.MaxBytes = s.opts.MaxBytes
	if _, err := s.js.UpdateStream(ctx, config); err != nil {
		return fmt.Errorf("resize the snapshots' bucket: %w", err)
	}
	return nil
}

// thinOut removes snapshots until the others fit into room.
func (s *Store) thinOut(ctx context.Context, room uint64) error {
	objects, err := s.js.ObjectStore(ctx, Bucket)
	if err != nil {
		return fmt.Errorf("open the snapshots' bucket: %w", err)
	}
	stored, err := s.list(ctx, objects)
	if err != nil || len(stored) == 0 {
		return err
	}
	next := Snapshot{Sequence: stored[len(stored)-1].Sequence + 1} // it takes no room
	return s.removeAll(ctx, objects, snapshotsToRemove(stored, next, room))
}
