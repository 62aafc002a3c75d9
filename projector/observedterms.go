package projector

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/internal/sleep"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// Positions stores the time up to which an observer has observed its backend.
type Positions = observer.Positions

// observedTerms records the election of an observed target as terms.
type observedTerms struct {
	group    string
	recorder *observer.Recorder
	logger   *slog.Logger
	started  bool

	// written has the targets that journald writes. Their components get no
	// terms here, since an observed leader must not be written anywhere.
	written []journal.Target

	mu       sync.Mutex
	observed bool      // there was an observation since the last gap
	lostAt   time.Time // time since which observations may be missing; zero: not known
}

func (p *Projector) newObservedTerms(group, target string) *observedTerms {
	access := &observer.Journal{Log: p.cfg.Log, Read: p.Read}
	t := &observedTerms{group: group, recorder: observer.NewRecorder(group+"/"+target, access, p.cfg.Positions), logger: p.cfg.Logger}
	p.Read(func(v *view.View) {
		if g := v.Group(group); g != nil {
			t.written = slices.DeleteFunc(slices.Clone(g.Targets), func(spec journal.Target) bool { return spec.Observe })
		}
	})
	return t
}

// savePositions regularly saves the time of the last observation, until ctx
// ends. So the next instance knows since when changes may be missing.
func (t *observedTerms) savePositions(ctx context.Context) {
	for sleep.For(ctx, observer.SaveInterval) {
		t.mu.Lock()
		observed := t.observed
		t.mu.Unlock()
		if !observed {
			continue
		}
		if err := t.recorder.SavePosition(ctx, observer.Position{At: time.Now().UTC()}); err != nil && ctx.Err() == nil {
			t.logger.WarnContext(ctx, "failed to save the time of an observation", "group", t.group, "error", err)
		}
	}
}

// record records what the target shows for a component, or an interruption.
func (t *observedTerms) record(ctx context.Context, o Observation) error {
	if o.Gap {
		return t.interrupt(ctx)
	}
	if slices.ContainsFunc(t.written, func(spec journal.Target) bool { return spec.Shows(o.Component) }) {
		return t.resume(ctx)
	}
	e := observer.Election{Key: observer.Key{Group: t.group, Component: o.Component}, Leader: leaderIn(&o), Since: o.Since}
	if o.Holder == Reelection {
		e.Reason = observer.ReasonTaken
	}
	err := t.recorder.Record(ctx, e)
	if errors.Is(err, journal.ErrInvalid) {
		t.logger.WarnContext(ctx, "observed leader not recorded", "group", t.group, "component", o.Component, "error", err)
		err = nil
	}
	if err != nil {
		return err
	}
	return t.resume(ctx)
}

// leaderIn returns the leader that a target shows. Entries of Flink have no
// candidate; it is the holder of the lock, or else named by its address.
func leaderIn(o *Observation) *journal.LeaderInfo {
	if o.Entry == nil {
		return nil
	}
	leader := *o.Entry
	leader.Candidate = cmp.Or(leader.Candidate, o.Holder, leader.Address)
	return &leader
}

// interrupt records that changes may be missing from now on. Each watch begins
// with a gap; then they may be missing since the last observation by any
// instance.
func (t *observedTerms) interrupt(ctx context.Context) error {
	if !t.started {
		t.started = true
		last, err := t.recorder.Resume(ctx)
		t.lostAt = last.At
		return err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.observed {
		return nil
	}
	t.observed, t.lostAt = false, time.Now()
	return t.recorder.Interrupted(ctx, t.lostAt, time.Time{})
}

// resume records the end of an interruption, if there was one.
func (t *observedTerms) resume(ctx context.Context) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.observed {
		return nil
	}
	t.observed = true
	if t.lostAt.IsZero() {
		return nil
	}
	return t.recorder.Interrupted(ctx, t.lostAt, time.Now())
}
