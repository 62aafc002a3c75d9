package projector

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/leadership-journal/journald/alive"
	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// Heartbeats are not in the journal, and only a failover's revoke states the last one. This file records
// it where no such revoke comes, so that no term outlasts its lease in any answer (rule Lapse).

const (
	lapseInterval = 500 * time.Millisecond
	lapsesAtOnce  = 100
	// youngTerm is the age up to which a term's start may stand in for a renewal that was never saved.
	youngTerm = 10 * time.Minute
)

// lateStop is a reported stop that may have come after the end of the lease.
type lateStop struct {
	group, component string
	epoch            uint64
	began, stopped   time.Time
	proven           time.Time     // the last renewal, if this instance knows it
	lasts            time.Duration // how long after that the holder may have worked
	notedAt          time.Time
	isTestified      bool // an operator has reported it, at any time after it
}

func isTestimony(r *journal.Record) bool {
	d, ok := r.Event.Data.(*journal.Release)
	return ok && r.Event.Role() == journal.RoleOperator && journal.IsFailure(d.Reason)
}

// noteLateStops looks at the terms that a record has released. The caller must hold p.mu.
func (p *Projector) noteLateStops(r *journal.Record, result view.Result) {
	g := result.Group
	if p.cfg.Alive == nil || g == nil || g.Policy.Election != policy.Managed || r.Sequence <= p.logEndAtStart {
		return
	}
	for _, c := range result.Concerned {
		t := c.Term
		if t == nil || t.ReleasedBy != r.Sequence || t.Began == 0 || t.HasLapsed() || !p.mayHaveLapsed(r, g, t) {
			continue
		}
		live, lease := p.core.Liveness(), g.Policy.Lease
		stop := lateStop{
			group: g.Name, component: c.Name, epoch: t.Epoch, began: t.Since, stopped: t.StoppedAt(), notedAt: time.Now(),
			proven: live.ProvenUntil(g, t), lasts: time.Duration(max(lease.Duration, g.LongestLease) + lease.RenewEvery),
			isTestified: isTestimony(r),
		}
		if !live.HasLapsed(g, t) {
			stop.lasts += observer.SaveInterval // the renewal may be known from another instance
		}
		if !slices.ContainsFunc(p.lateStops[max(len(p.lateStops)-1, 0):], func(s lateStop) bool { return s.epoch == t.Epoch }) {
			p.lateStops = append(p.lateStops, stop)
		}
	}
}

// mayHaveLapsed tells a holder without a lease from one whose renewals this instance has only missed.
func (p *Projector) mayHaveLapsed(stop *journal.Record, g *view.Group, t *view.Term) bool {
	lease := time.Duration(g.Policy.Lease.Duration)
	switch d, isRelease := stop.Event.Data.(*journal.Release); {
	case !feature.Accounts.In(p.core.View().Rules()), time.Since(stop.Time) > lease/2: // this instance is catching up
		return false
	case p.core.Liveness().HasLapsed(g, t), isTestimony(stop):
		return true
	case t.StoppedAt().Before(stop.Time): // the holder has dated its stop itself
		return false
	case isRelease && strings.HasPrefix(d.Reason, "lost"):
		return true
	}
	return time.Since(p.renewals[alive.Key{Group: g.Name, Candidate: t.Candidate}].proofOf(t.Incarnation).heardAt) > lease
}

// recordLapses appends the notes of rule Lapse while this instance is active.
func (p *Projector) recordLapses(ctx context.Context) {
	for sleep.For(ctx, lapseInterval) {
		var events []journal.Event
		var stops []lateStop
		p.withLock(func() {
			p.lateStops = slices.DeleteFunc(p.lateStops, p.isSettled)
			if p.core.Active() && feature.Accounts.In(p.core.View().Rules()) {
				events, stops, p.lateStops = p.lapsesWithoutFailover(), p.lateStops, nil
			}
		})
		for some := range slices.Chunk(append(events, p.lapsesBefore(ctx, stops)...), lapsesAtOnce) {
			p.appendBatch(ctx, Batch{Events: some})
		}
	}
}

// isSettled reports whether a stop was for another instance to judge. The caller must hold p.mu.
func (p *Projector) isSettled(s lateStop) bool {
	c := p.core.View().Component(s.group, s.component)
	takeover, _ := p.core.View().Projector()
	return c == nil || time.Since(s.notedAt) > time.Minute ||
		slices.ContainsFunc(c.Sessions, func(t view.Session) bool { return t.Epoch == s.epoch && t.Ended < takeover })
}

// lapsesWithoutFailover returns a note for each term whose lease has ended while nobody can
// take over. The caller must hold p.mu.
func (p *Projector) lapsesWithoutFailover() (events []journal.Event) {
	live, now := p.core.Liveness(), p.now()
	for holder, end := range live.Ended {
		g := p.core.View().Group(holder.Group)
		if g == nil || g.Policy.Election != policy.Managed || end.Renewed.IsZero() {
			continue
		}
		for _, c := range g.LedBy(holder.Candidate) {
			if note := g.LapseWithoutFailover(c, now, live); note != nil && c.Term.Incarnation == holder.Incarnation {
				events = append(events, p.lapseEvent(g.Name, c.Name, note))
			}
		}
	}
	return events
}

// lapsesBefore returns a note for each stop that was reported after the end of its lease.
func (p *Projector) lapsesBefore(ctx context.Context, stops []lateStop) (events []journal.Event) {
	var saved observer.Position
	if p.cfg.Positions != nil && slices.ContainsFunc(stops, func(s lateStop) bool { return s.proven.IsZero() }) {
		var err error // the stop has arrived before shareProofs had loaded this
		if saved, err = observer.NewRecorder(proofsPosition, nil, p.cfg.Positions).Position(ctx); err != nil {
			p.cfg.Logger.Warn("failed to load the time of the last heartbeats", "error", err)
		}
	}
	for _, s := range stops {
		proven := cmp.Or(s.proven, saved.At)
		until := slices.MaxFunc([]time.Time{proven, s.began}, time.Time.Compare).Add(s.lasts).UTC()
		isLate := s.stopped.After(until) || (s.isTestified && s.stopped.After(proven))
		if isLate && (!proven.IsZero() || s.stopped.Sub(s.began) < youngTerm) {
			note := &journal.Watch{Sequence: s.epoch, Since: until.Add(-s.lasts), Until: until, Vacant: journal.EndLapsed}
			if until.After(s.stopped) {
				note.Until = s.stopped
			}
			events = append(events, p.lapseEvent(s.group, s.component, note))
		}
	}
	return events
}

func (p *Projector) lapseEvent(group, component string, note *journal.Watch) journal.Event {
	note.Target, note.Gap = proofsPosition, true
	return journal.Event{
		ID: uuid.NewString(), Source: journal.RoleProjector.Source(p.cfg.Instance), Time: time.Now().UTC(),
		Group: group, Component: component, Data: note,
	}
}
