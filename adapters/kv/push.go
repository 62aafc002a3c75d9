package kv

import (
	"context"
	"fmt"
	"strconv"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// Push implements [projector.Target]. It writes the leader of one component to
// its key, unless the key already has that value.
//
// The write is a compare-and-swap on the key's revision, which usually comes
// from the cache. A key with a higher journal sequence is never overwritten, so
// a stale instance of journald can't bring back an old leader.
func (b *Bucket) Push(ctx context.Context, doc *projector.Document) (projector.Receipt, error) {
	e, ok := doc.Entries[doc.Component]
	if !ok || len(doc.Entries) != 1 {
		return projector.Receipt{}, fmt.Errorf("%w: a key shows one component, %q, and the document has %d",
			projector.ErrPermanent, doc.Component, len(doc.Entries))
	}

	key := journal.Key(doc.Group, doc.Component)
	current, err := b.currentEntry(ctx, key, doc.Fresh)
	if err != nil {
		return projector.Receipt{}, err
	}

	unchanged := projector.Receipt{Revision: current.revision}
	if current.valid && len(doc.WithoutSettled(current.leader.Sequence).Entries) == 0 {
		// An earlier push has already withdrawn this leader.
		return unchanged, nil
	}
	next := Leader{Sequence: doc.Sequence, Epoch: e.Epoch, Phase: e.Phase, Leader: e.Leader}
	if current.valid && current.leader.Sequence > next.Sequence {
		return unchanged, fmt.Errorf("key %s: %w: %d, not %d",
			key, projector.ErrSuperseded, current.leader.Sequence, next.Sequence)
	}
	if current.valid && current.leader.equal(next) {
		return unchanged, nil
	}

	written, err := b.replace(ctx, key, current, next)
	if err != nil {
		return projector.Receipt{}, err
	}
	receipt := projector.Receipt{Revision: written.revision, Wrote: true}
	if !differsInSequenceOnly(current, next) {
		receipt.Changed = []string{doc.Component}
	}
	return receipt, nil
}

// differsInSequenceOnly reports whether a write leaves the leader, the epoch
// and the phase as they are.
func differsInSequenceOnly(current entry, next Leader) bool {
	current.leader.Sequence = next.Sequence
	return current.valid && current.leader.equal(next)
}

// currentEntry returns the entry of a key. It comes from the cache, unless the
// cache doesn't have it or fresh is set.
func (b *Bucket) currentEntry(ctx context.Context, key string, fresh bool) (entry, error) {
	b.mu.Lock()
	cached, ok := b.keys[key]
	b.mu.Unlock()
	if ok && !fresh {
		return cached, nil
	}

	e, err := b.read(ctx, key)
	if err != nil {
		return entry{}, err
	}
	b.cache(key, e)
	return e, nil
}

// replace writes a key, if its revision is still the same as in current.
func (b *Bucket) replace(
	ctx context.Context, key string, current entry, next Leader,
) (entry, error) {
	text, err := next.encode()
	if err != nil {
		return entry{}, fmt.Errorf("key %s: %w: %w", key, projector.ErrPermanent, err)
	}

	expected := strconv.FormatUint(current.revision, 10)
	revision, err := b.writer.write(ctx, &nats.Msg{
		Subject: natsconn.InDomain(b.js, subjectPrefix+key),
		Data:    text,
		Header:  nats.Header{jetstream.ExpectedLastSubjSeqHeader: {expected}},
	})
	if err != nil {
		// The cached revision may be stale now, so make the next push read it.
		b.uncache(key)
		return entry{}, fmt.Errorf("write %s in the bucket %s: %w", key, Name, err)
	}

	written := entry{revision: revision, leader: next, valid: true}
	b.cache(key, written)
	return written, nil
}

func (b *Bucket) cache(key string, e entry) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.keys[key] = e
}

func (b *Bucket) uncache(key string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.keys, key)
}
