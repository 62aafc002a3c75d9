package search

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"testing/synctest"

	"github.com/leadership-journal/journald/internal/lib/stepwise"
	"github.com/leadership-journal/journald/internal/sim"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/alive"
	"github.com/leadership-journal/journald/projector"
)

// The gates of an instance are the append, the delivery of records, the store of a heartbeat, and the write to the target.

type gatedLog struct{ *instance }

func (l gatedLog) Append(ctx context.Context, events ...journal.Event) (acks []journal.Ack, err error) {
	if ctx.Err() != nil || len(events) == 0 {
		return nil, ctx.Err()
	}
	if stepwise.IsAllowed(ctx) && len(events) > 1 { // anything can happen between the steps
		if acks, err = l.Append(ctx, events[0]); err != nil {
			return nil, err
		}
		rest, err := l.Append(ctx, events[1:]...)
		return append(acks, rest...), err
	}
	w, log := l.world, &l.storage.log
	stopped := l.pass(&step{kind: appending, rank: rankOf(ctx), text: l.name + " appends " + describe(events...), run: func() {
		before := log.Sequence()
		acks, err = log.Append(w.ctx, events...)
		if log.Sequence() == before {
			return
		}
		if w.round.hasAppended = true; w.narrative != nil && w.isSearching {
			w.narrative.amend(fmt.Sprintf(" (record %d)", before+1))
		}
		w.judge.noteAppend(l.storage.from(before + 1))
		for _, h := range w.hosts {
			signal(h.instance.appended)
		}
	}})
	return acks, errors.Join(stopped, err)
}

func (l gatedLog) Follow(ctx context.Context, from uint64, apply func([]journal.Record) error) (err error) {
	for err == nil {
		select {
		case <-l.appended:
		case <-ctx.Done():
			return ctx.Err()
		}
		var batch []journal.Record
		err = l.pass(&step{kind: delivery, text: l.name + " applies the new records", run: func() {
			batch, from = l.storage.from(from), l.storage.log.Sequence()+1
			l.applied.Store(from - 1)
			select {
			case <-l.appended: // this batch has them
			default:
			}
		}})
		if err == nil {
			err = apply(batch)
		}
	}
	return err
}

func (l gatedLog) Last(ctx context.Context) (uint64, error) {
	if err := l.awaitThaw(0); err != nil {
		return 0, err
	}
	return l.storage.log.Last(ctx)
}

func (l gatedLog) Read(_ context.Context, from uint64, limit int) ([]journal.Record, error) {
	rest := l.storage.from(from)
	return rest[:min(limit, len(rest))], nil
}

type gatedHeartbeats struct{ *instance }

func (h gatedHeartbeats) Follow(ctx context.Context, listener alive.Listener) error {
	h.world.post(&h.process, func() {
		h.listener = listener
		listener.Began()
		h.hear()
	})
	<-ctx.Done()
	return ctx.Err()
}

func (h gatedHeartbeats) Renew(ctx context.Context, key alive.Key, beat alive.Heartbeat, expected uint64) (revision uint64, err error) {
	stopped := h.store(ctx, " stores a heartbeat of ", key, func() { revision, err = h.world.heartbeats.Renew(key, beat, expected) })
	return revision, errors.Join(stopped, err)
}

func (h gatedHeartbeats) Expire(ctx context.Context, key alive.Key, tombstone alive.Heartbeat, expected uint64) (written bool, err error) {
	err = h.store(ctx, " ends the lease of ", key, func() {
		if h.world.heartbeats.Keys[key.Candidate].Revision == expected {
			h.world.heartbeats.Put(key.Candidate, tombstone)
		}
		written = h.world.heartbeats.Keys[key.Candidate].Heartbeat == tombstone
		h.world.round.hasAppended, h.world.round.hasChanged = true, true
	})
	return written, err
}

// store lets the watches see a write before its sender hears of it.
func (h gatedHeartbeats) store(ctx context.Context, verb string, key alive.Key, write func()) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	w := h.world
	return h.pass(&step{kind: heartbeat, rank: rankOf(ctx), text: h.name + verb + key.Candidate, run: func() {
		before := w.heartbeats.Revision
		if write(); w.heartbeats.Revision == before {
			return
		}
		w.note(key.Candidate+"'s key", verb, w.heartbeats.Keys[key.Candidate].Run<<32+w.active.applied.Load())
		for _, other := range w.hosts {
			other.instance.hear()
		}
		synctest.Wait()
	}})
}

// gatedTarget has its gate before the comparison with the object, so that only the fence stops a write that comes late.
type gatedTarget struct {
	*sim.Target
	*instance
}

func (t gatedTarget) Push(ctx context.Context, doc *projector.Document) (receipt projector.Receipt, err error) {
	if ctx.Err() != nil {
		return receipt, ctx.Err()
	}
	w := t.world
	write := func() {
		if w.losesWrite {
			w.losesWrite, err = false, projector.ErrUnknownOutcome
		} else if receipt, err = w.push(doc); receipt.Wrote {
			w.targetChanged(t.instance)
		}
	}
	var read sim.State
	stopped := t.pass(&step{kind: writing, text: t.name + " writes to the target", run: func() {
		if read = t.Show(); read.Sequence != 0 || doc.Recheck == nil {
			write()
		}
	}})
	if stopped != nil || read.Sequence != 0 || doc.Recheck == nil {
		return receipt, errors.Join(stopped, err)
	}

	if err := doc.Recheck(ctx); err != nil {
		return receipt, err
	}
	stopped = t.pass(&step{kind: writing, text: t.name + " fills the object without a fence", run: func() {
		if err = projector.ErrConflict; t.Show().Revision == read.Revision {
			write()
		}
	}})
	return receipt, errors.Join(stopped, err)
}

func (w *world) push(doc *projector.Document) (projector.Receipt, error) {
	if w.isLatch {
		return w.pushToLatch(doc)
	}
	return w.target.Push(w.ctx, doc)
}

// targetChanged tells the active instance's watch. The writer is nil if it is not journald.
func (w *world) targetChanged(writer *instance) {
	w.round.hasChanged = true
	w.note("target", fmt.Sprint(len(w.target.Show().Entries)), w.target.Show().Sequence)
	w.judge.noteWrite(writer)
	if last := len(w.backups) - 1; last < 0 || !maps.EqualFunc(w.backups[last].Entries, w.target.Show().Entries, (*journal.LeaderInfo).Equal) {
		w.backups = append(w.backups, w.target.Show())
	}
	if !w.hasOnlyBucket && w.active != writer && w.active.ctx.Err() == nil {
		w.active.changes <- w.target.Show()
	}
}

// drop removes a key from the bucket of leaders.
func (t gatedTarget) drop(_ context.Context, _, component string, upTo uint64) error {
	return t.pass(&step{kind: writing, text: t.name + " drops the key of " + component, run: func() {
		if t.Show().Sequence <= upTo {
			t.Change(func(s *sim.State) { s.Set(component, nil) })
			t.world.targetChanged(t.instance)
		}
	}})
}

func (t gatedTarget) Watch(ctx context.Context, report func(projector.Observation) error) error {
	var err error
	for shown, revision := t.Show(), uint64(math.MaxUint64); err == nil; {
		if shown.Revision < revision {
			err = report(projector.Observation{Gap: true})
		}
		revision = shown.Revision
		for _, l := range t.world.locks {
			err = errors.Join(err, report(shown.Observation(l.component)))
		}
		select {
		case shown = <-t.changes:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return err
}
