package kv

import (
	"context"
	"fmt"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/journal"
)

// Drop implements [projector.DropLeader]. It leaves no marker, and it spares a value that
// is written meanwhile, since the purge ends at the revision that it has read.
func (b *Bucket) Drop(ctx context.Context, group, component string, upTo uint64) error {
	key := journal.Key(group, component)
	defer b.uncache(key)
	current, err := b.read(ctx, key)
	if err != nil || current.revision == 0 || (current.valid && current.leader.Sequence > upTo) {
		return err
	}
	if err := b.stream.Purge(ctx, jetstream.WithPurgeSubject(subjectPrefix+key), jetstream.WithPurgeSequence(current.revision+1)); err != nil {
		return fmt.Errorf("remove %s from the bucket %s: %w", key, Name, err)
	}
	return nil
}
