package projector

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/lib/validname"
	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/words"
	"github.com/leadership-journal/journald/view"
)

// Positions stores the time up to which an observer has observed its backend.
type Positions = observer.Positions

// observedTerms gives an election that another system runs a history in the
// journal. It receives the observations of one watched target, such as a
// ConfigMap that Flink writes, and passes each leader to a recorder, which
// appends the grants and revokes.
//
// The history must also say when it may be incomplete. A watch reports a gap
// when it starts and whenever it may have missed events. The time from a gap to
// the next observation is recorded as an interruption:
//
//	watch:    leader A    gap          leader B
//	journal:  term of A   interrupted  term of B, end of the interruption
//
// To cover restarts of journald too, savePositions periodically stores the time
// up to which the watch was working.
type observedTerms struct {
	group        string
	recorder     *observer.Recorder
	logger       *slog.Logger
	watchStarted bool // the initial gap of the watch has been handled

	// writtenTargets are the group's targets that are not merely observed.
	// Their components get no terms here, because journald would then publish a
	// leader that it has only observed.
	writtenTargets []journal.Target

	// mu is needed because savePositions runs on its own goroutine.
	mu          sync.Mutex
	watching    bool      // there was an observation since the last gap
	watchLostAt time.Time // start of the latest interruption, or zero if unknown
}

func (p *Projector) newObservedTerms(group, target string) *observedTerms {
	access := &observer.Journal{Log: p.cfg.Log, Read: p.Read}
	t := &observedTerms{
		group:    group,
		recorder: observer.NewRecorder(group+"/"+target, access, p.cfg.Positions),
		logger:   p.cfg.Logger,
	}

	p.Read(func(v *view.View) {
		if g := v.Group(group); g != nil {
			isObserved := func(spec journal.Target) bool { return spec.Observe }
			t.writtenTargets = slices.DeleteFunc(slices.Clone(g.Targets), isObserved)
		}
	})
	return t
}

// savePositions periodically stores the current time while the watch is
// working, until ctx ends. The next instance takes the stored time as the start
// of its first interruption.
func (t *observedTerms) savePositions(ctx context.Context) {
	for sleep.For(ctx, observer.SaveInterval) {
		t.mu.Lock()
		watching := t.watching
		t.mu.Unlock()
		if !watching {
			continue
		}

		err := t.recorder.SavePosition(ctx, observer.Position{At: time.Now().UTC()})
		if err != nil && ctx.Err() == nil {
			t.logger.WarnContext(ctx, "failed to save the time of an observation",
				"group", t.group, "error", err)
		}
	}
}

// record handles one observation. A gap starts an interruption, and any other
// observation ends it.
func (t *observedTerms) record(ctx context.Context, o Observation) error {
	if o.Gap {
		return t.interrupt(ctx)
	}
	election := observer.Election{
		Key:    observer.Key{Group: t.group, Component: o.Component},
		Leader: leaderIn(&o),
		Since:  o.Since,
	}
	if o.Holder == Reelection {
		// journald itself took the lock, to force a new election.
		election.Reason = words.Taken
	}
	election.IsUnpublished = o.Holder != ""
	if o.LatchNode != "" && len(o.Participants) > 0 {
		election.End = journal.EndUnmeasured // a leader is wanted, even if the journal has never seen one
	}

	err := t.recordElection(ctx, &election)
	if errors.Is(err, journal.ErrInvalid) {
		// Returning the error would end the watch of all components.
		t.logger.WarnContext(ctx, "observed leader not recorded",
			"group", t.group, "component", o.Component, "error", err)
		err = nil
	}
	if err != nil {
		return err
	}
	return t.resume(ctx)
}

func (t *observedTerms) recordElection(ctx context.Context, e *observer.Election) error {
	showsComponent := func(spec journal.Target) bool { return spec.Shows(e.Component) }
	if slices.ContainsFunc(t.writtenTargets, showsComponent) { // its service reports the terms
		return t.recorder.RepeatBackupGrant(ctx, e)
	}
	if err := t.recorder.Record(ctx, *e); err != nil {
		return err
	}
	return t.recorder.EndLostTime(ctx, e.Key)
}

// leaderIn returns the leader in an observation, or nil. Flink's entries don't
// name a candidate, so it falls back to the holder of the lock, and then to the
// address.
func leaderIn(o *Observation) *journal.LeaderInfo {
	if o.Entry == nil {
		return nil
	}
	leader := *o.Entry
	leader.Candidate, leader.Session = validname.Of(cmp.Or(leader.Candidate, o.Holder, leader.Address)), validname.Of(leader.Session)
	return &leader
}

// interrupt handles a gap: it records that changes may be missing from now on.
func (t *observedTerms) interrupt(ctx context.Context) error {
	if !t.watchStarted {
		// This is the gap with which every watch begins. Changes may be missing
		// since the last position that any instance has stored.
		t.watchStarted = true
		last, err := t.recorder.Resume(ctx)
		t.watchLostAt = last.At
		return err
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.watching {
		return nil // already interrupted
	}
	t.watching = false
	t.watchLostAt = time.Now()
	return t.recorder.Interrupted(ctx, t.watchLostAt, time.Time{})
}

// resume records the end of an interruption, if there was one.
func (t *observedTerms) resume(ctx context.Context) error {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.watching {
		return nil
	}
	t.watching = true
	if t.watchLostAt.IsZero() {
		return nil
	}
	return t.recorder.Interrupted(ctx, t.watchLostAt, time.Now())
}
