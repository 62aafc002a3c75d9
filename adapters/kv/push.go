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
	stored, next := current.leader, leaderOf(doc.Sequence, &e)
	switch {
	case !current.valid:
	case stored.Sequence > highestSequence(doc, stored, next):
		return unchanged, fmt.Errorf("key %s: %w: %d, not %d", key, projector.ErrSuperseded, stored.Sequence, next.Sequence)
	case stored.Sequence >= next.Sequence && stored.hasSameContent(next):
		return unchanged, nil
	}
	if next.State != next.Phase || stored.Sequence > next.Sequence {
		next.Sequence = max(next.Sequence, doc.Seen) // the state may have changed after the document's record
	}

	written, err := b.replace(ctx, key, current, next)
	if err != nil {
		return projector.Receipt{}, err
	}
	receipt := projector.Receipt{Revision: written.revision, Wrote: true}
	if !current.valid || !stored.hasSameContent(next) {
		receipt.Changed = []string{doc.Component}
	}
	return receipt, nil
}

// highestSequence returns the highest sequence that a value may have to be replaced by next. A change of the state
// raises it beyond that of the document, but not beyond the writer's newest record. For another term
// that allowance would be wrong, since a journal that was restored from a backup has not seen all terms.
func highestSequence(doc *projector.Document, stored, next Leader) uint64 {
	if stored.hasSameTerm(next) {
		return max(doc.Sequence, doc.Seen)
	}
	return doc.Sequence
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
