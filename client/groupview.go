package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
	"github.com/leadership-journal/journald/view/standing"
)

// verdictRetention is the minimum time for which a verdict is kept. For two
// minutes NATS answers a repeated event with the sequence of the original
// record, so a retried Append may need a verdict of that age.
const verdictRetention = 5 * time.Minute

// groupView is a local replica of one group's state. A client that talks
// directly to NATS has no journald to ask whether an event took effect, or
// whether a candidate leads. It finds out by applying the group's records to
// the same deterministic state machine as journald, a [view.View].
//
// One goroutine feeds in records with apply, and calls fail when it stops. Any
// number of others block in waitVerdict and follow. They read the state and
// viewChanged under one lock, so they can't miss a change.
//
// The replica equals journald's state of the group, except possibly for times.
// If the clocks of successive leaders of the log disagree, journald adjusts the
// times across all groups, while the replica sees
// only one group.
type groupView struct {
	group string

	mu          sync.Mutex // protects the fields below
	view        *view.View
	advancedAt  time.Time     // when the view has got its newest record
	caughtUp    bool          // the view has all records that were stored before Open
	verdicts    []verdict     // recent verdicts, sorted by sequence
	err         error         // why reading has stopped; nil while it goes on
	viewChanged chan struct{} // closed and replaced at every change of the view
}

// verdict is the result of applying a record to the view.
type verdict struct {
	sequence uint64
	time     time.Time
	ack      Ack
}

func newGroupView(group string) *groupView {
	return &groupView{group: group, view: view.New(), viewChanged: make(chan struct{})}
}

// apply applies the next records and remembers their verdicts. It is the
// callback of the log's reader, and never fails.
func (g *groupView) apply(records []journal.Record, caughtUp bool) error {
	g.mu.Lock()
	defer g.mu.Unlock()

	for i := range records {
		r := &records[i]
		result := g.view.Apply(r)
		g.advancedAt = time.Now()
		g.verdicts = append(g.verdicts, verdict{
			sequence: r.Sequence,
			time:     g.view.Time(),
			ack:      Ack{Verdict: result.Verdict, Reason: result.Reason},
		})
	}

	g.dropOldVerdicts()
	g.caughtUp = caughtUp
	g.wakeWaiters()
	return nil
}

// dropOldVerdicts removes the older half of the verdicts once all of that half
// has expired. Dropping by halves amortizes the cost of the copy. The caller
// must hold g.mu.
func (g *groupView) dropOldVerdicts() {
	expiry := g.view.Time().Add(-verdictRetention)
	if n := len(g.verdicts) / 2; n > 0 && g.verdicts[n].time.Before(expiry) {
		g.verdicts = slices.Clone(g.verdicts[n:])
	}
}

// read calls a function with the view, which it must not keep.
func (g *groupView) read(read func(*view.View)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	read(g.view)
}

// fail records why no more records will arrive. Waiting calls return err.
func (g *groupView) fail(err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.err = err
	g.wakeWaiters()
}

// wakeWaiters wakes all calls of waitVerdict and follow. The caller must hold
// g.mu.
func (g *groupView) wakeWaiters() {
	close(g.viewChanged)
	g.viewChanged = make(chan struct{})
}

// waitVerdict waits until a record is applied, and returns its acknowledgement.
func (g *groupView) waitVerdict(ctx context.Context, sequence uint64) (Ack, error) {
	for {
		g.mu.Lock()
		changed, readErr := g.viewChanged, g.err
		applied := g.view.Sequence() >= sequence
		ack := g.ackOf(sequence)
		g.mu.Unlock()

		switch {
		case applied && !errors.Is(readErr, journal.ErrRestored):
			return ack, nil
		case readErr != nil:
			return Ack{}, readErr
		}

		select {
		case <-changed:
		case <-ctx.Done():
			return Ack{}, fmt.Errorf("record %d is stored, but its verdict is not known: %w",
				sequence, context.Cause(ctx))
		}
	}
}

// ackOf returns the acknowledgement of an applied record. If the record is too
// old, the verdict is missing. The caller must hold g.mu.
func (g *groupView) ackOf(sequence uint64) Ack {
	i, ok := slices.BinarySearchFunc(g.verdicts, sequence, func(v verdict, s uint64) int {
		return cmp.Compare(v.sequence, s)
	})
	if !ok {
		return Ack{
			Sequence: sequence,
			Reason:   "the record was applied too long ago for its verdict to be known",
		}
	}

	ack := g.verdicts[i].ack
	ack.Sequence = sequence
	return ack
}

// follow implements [Client.Follow]. It stays silent until the view has caught
// up, because a state from the middle of the replay could be older than the
// candidate's own knowledge.
func (g *groupView) follow(
	ctx context.Context, candidate string, notify func(Standing) error,
) error {
	var lastNotified *Standing
	for {
		g.mu.Lock()
		changed, readErr := g.viewChanged, g.err
		caughtUp := g.caughtUp
		now := g.view.Time().Add(time.Since(g.advancedAt)) // by the journal's clock, or a little before
		current, changesAt := standing.StateAt(g.view, g.group, candidate, now)
		g.mu.Unlock()

		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if caughtUp && (lastNotified == nil || !standing.Same(current, *lastNotified)) {
			if err := notify(current); err != nil {
				return err
			}
			lastNotified = &current
		}
		if readErr != nil {
			return readErr
		}

		select {
		case <-changed:
		case <-sleep.Alarm(now, changesAt):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
