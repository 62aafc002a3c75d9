package tracker

import (
	"cmp"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// Downtime is the present time without a leader, or the one before the present leader.
type Downtime struct {
	view.Period        // Until is zero while it lasts
	IsKnown     bool   // the election was observed all the time
	After       Ending // of the leader before, if the downtime lay between the two
	Delays      []Delay

	// IsAfterIdleTime is set if nobody had led before it either, but no leader was wanted, as after a `forget`.
	IsAfterIdleTime bool
}

// Delay is something that has made a downtime long.
type Delay struct {
	Name        string
	view.Period        // Until is zero while it lasts
	Record      uint64 // the one that shows it, or 0
}

// The names of delays.
const (
	Paused      = "pause"
	NoStandby   = "no-standby"
	LockDelay   = "lock-delay"
	SlowStart   = "slow-start"
	Unavailable = "journald-unavailable"
	Upgrade     = "upgrade"
)

// Downtime returns the newest downtime, or nil.
func (r *Reader) Downtime() *Downtime {
	g, c := r.Group, r.Component
	_, down := g.LastKnownAvailability(c)
	if since := cmp.Or(unconfirmedSince(g, c), down, r.Present.LapsedSince); !since.IsZero() {
		state, _ := g.Availability(c)
		return &Downtime{Period: view.Period{Since: since}, IsKnown: state != view.NotKnown, Delays: r.presentDelays(since)}
	}
	if c.Term == nil || c.Term.Stopped != 0 {
		return nil
	}

	if wasOverdue(c, c.Granted) && !hasResumed(c.Term) {
		confirmedAt := r.Open().ConfirmedTerm(r.Find).ConfirmedAt
		return &Downtime{Period: view.Period{Since: c.Term.Since, Until: later(c.Term.Since, confirmedAt)}, IsKnown: true}
	}

	var before Term
	last, wait := r.LastLeader(), &view.Wait{}
	hasHadLeader := g.LastLeader(c) != nil || c.FromObserver() // the time before the first one is no downtime
	if last != nil && !last.isIdle && hasHadLeader && !hasResumed(c.Term) {
		if before = last.Term(r.Find); wasOverdue(c, last.Granted) && last.Confirmed == 0 {
			before = Term{Until: before.Since}
		}
	}
	if n := c.Term.Notes; n != nil && n.Wait != nil {
		wait = n.Wait
	}
	d := &Downtime{Period: view.Period{Since: later(wait.Start(), before.Until), Until: c.LeaderlessUntil(c.Term.Since)}, After: before.Ending}
	// Under the rules before Downtime only an observer's records have the times of the work.
	if d.Since.IsZero() || (c.Term.Began == 0 && r.Find(c.Granted).Event.Role() != journal.RoleObserver) {
		return nil
	}
	d.IsAfterIdleTime = !before.Until.IsZero() && d.Since.Sub(before.Until) >= view.LongWait
	if d.IsAfterIdleTime && d.Until.Sub(d.Since) < view.LongWait {
		return nil // the moment that an election takes would pass for the whole outage
	}
	d.IsKnown = g.ObservedDuration(c, d.Period) >= d.Until.Sub(d.Since)-time.Millisecond && r.WasObservedAt(d.Since) &&
		g.UnsettledIn(c, d.Period) == nil
	if d.IsKnown && last != nil && d.Until.Sub(d.Since) >= view.LongWait {
		d.Delays = r.delays(d.Period, last, wait)
	}
	return d
}

// IsUnfollowed reports whether the newest downtime began with the stop of a term, and was seen for leaderlessAfter.
func (r *Reader) IsUnfollowed(t *Term, now time.Time) bool {
	g, c := r.Group, r.Component
	gap := view.Period{Since: t.Until}
	switch d := r.Downtime(); {
	case t.ConfirmedBy == 0 || t.Until.IsZero():
		return false
	case d != nil && !d.Since.After(t.Until):
		gap.Until = cmp.Or(d.Until, now)
	case c.HasEnded():
		gap.Until = c.Handover.EndedAt
	}
	seen := g.ObservedDuration(c, gap)
	if late := g.UnsettledIn(c, gap); late != nil {
		seen -= Between(late.Since, late.Until).clip(Between(gap.Since, gap.Until)).Length()
	}
	return seen >= time.Duration(g.Policy.LeaderlessAfter)
}

// CrashLoopBefore returns the number of terms that have failed in a row just before the present leader, or 0.
// Since none of them got work done, the outage lasts from the first failure to the start of that leader.
func CrashLoopBefore(c *view.Component) (terms int, outage time.Duration) {
	if c.Term == nil || c.Term.Began == 0 || c.Term.Stopped != 0 || c.Handover == nil || !c.Handover.Failures.IsLoop() {
		return 0, 0
	}
	s := c.Handover.Failures
	if hasResumed(c.Term) {
		return 0, 0
	}
	return s.Count, c.LeaderlessUntil(c.Term.Since).Sub(s.Since)
}

// hasResumed reports whether the holder has had a downtime of its own within its term.
func hasResumed(t *view.Term) bool {
	return t.Notes != nil && t.Notes.Wait != nil && t.Notes.Wait.Start().After(t.Since)
}

// WasObservedAt reports whether a time is more than the first sight of the present leader.
func (r *Reader) WasObservedAt(at time.Time) bool {
	isNextBegin := r.Component.Term != nil && r.Component.Term.Since.Equal(at)
	return !isNextBegin || r.Group.ObservedDuration(r.Component, view.Period{Since: at.Add(-time.Millisecond), Until: at}) > 0
}

// presentDelays returns what the next leader is waiting for.
func (r *Reader) presentDelays(since time.Time) []Delay {
	g, c := r.Group, r.Component
	isStarting := c.Term != nil && !r.Open().Term(r.Find).Ending.IsOver
	switch {
	case c.WasUpgradedSince(since):
		return []Delay{{Name: Upgrade}}
	case g.Policy.Election != policy.Managed || c.Granted == 0 || isStarting:
	case !g.HasStandby(c, r.Live):
		return []Delay{{Name: NoStandby}}
	case g.Paused:
		return []Delay{{Name: Paused, Record: g.PausedBy}}
	}
	return nil
}

// delays returns what the present leader's election and start have waited for, apart from the old lease.
func (r *Reader) delays(gap view.Period, last *Outline, wait *view.Wait) (delays []Delay) {
	if r.Component.WasUpgradedSince(gap.Since) {
		return []Delay{{Name: Upgrade, Period: gap}}
	}
	t, since := r.Component.Term, gap.Since
	add := func(name string, until time.Time, record uint64) {
		if until.Sub(since) >= view.LongWait {
			delays = append(delays, Delay{Name: name, Period: view.Period{Since: since, Until: until}, Record: record})
			since = until
		}
	}
	// A candidate that has joined long before its election was not waited for.
	joined := r.Find(wait.Join).Time
	hasJustJoined := t.Since.Sub(joined).Abs() < view.LongWait
	grant, _ := journal.DecisionOf(r.Find(t.Granted).Event.Data)
	if grant == nil {
		if hasJustJoined {
			add(NoStandby, joined, wait.Join)
		}
		return delays
	}

	lease, noticed := time.Duration(r.Group.Policy.Lease.Duration), r.noticedAt(last)
	if resumed := r.Find(wait.Pause.Resumed).Time; r.wasFreeAt(last, resumed) {
		add(Paused, resumed, wait.Pause.Ordered)
	}
	// After its return journald waits out one lease, and candidates need a moment to find it.
	// If it had noticed the vacancy long before, its absence was not the reason.
	back := r.Find(grant.Projector).Time
	if back.After(since) && (noticed.IsZero() || back.Sub(noticed) < view.LongWait || !hasJustJoined) {
		add(Unavailable, back, grant.Projector)
		since = back.Add(lease)
	}
	since = later(since, noticed)
	if end := r.lockDelayEnd(last); !end.IsZero() {
		add(LockDelay, end, last.Note.Stop)
		since = later(since, end)
	}
	isFirstTry := r.Component.LastEndedTerm().Granted == last.Granted
	if hasJustJoined {
		add(NoStandby, joined, wait.Join)
	} else if !noticed.IsZero() && isFirstTry {
		add(NoStandby, t.Since, 0) // journald elects as soon as one is eligible
	}
	since = later(gap.Since, t.Since)
	add(SlowStart, gap.Until, t.ConfirmedBy)
	return delays
}

// WasStoppedByOutage reports whether a managed leader has lost its lease while no instance of journald was active.
// The outage alone does not show that, since a leader that renews on external NATS servers goes on.
func (r *Reader) WasStoppedByOutage(t *Term) bool {
	revoke := journal.RevokeOf(r.Find(t.EndedBy).Event.Data)
	if revoke == nil || revoke.Decision == nil || t.Ending.Cause().Name != "lost" {
		return false
	}
	back := r.Find(revoke.Decision.Projector)
	takeover, ok := back.Event.Data.(*journal.Takeover)
	latest := back.Time.Add(time.Second) // a report that is less late counts at its arrival, by rule ReportedTime
	return ok && !takeover.LastActive.IsZero() && !t.Until.Before(takeover.LastActive) && !t.Until.After(latest)
}

// lockDelayEnd returns zero unless the present leader's election has waited for rule LockDelay.
func (r *Reader) lockDelayEnd(last *Outline) time.Time {
	delay := time.Duration(r.Group.Policy.Lease.LockDelay)
	end := r.Find(last.Note.Stop).Time.Add(delay)
	isLaterPolicy := end.Sub(r.Component.Term.Since) > time.Second
	if delay == 0 || isLaterPolicy || !journal.IsFailure(last.Term(r.Find).Ending.Release) {
		return time.Time{}
	}
	return end
}

// noticedAt returns the time at which the journal learned of a stop before the term ended, or zero.
func (r *Reader) noticedAt(last *Outline) time.Time {
	if last.Note.Lapse != nil {
		return last.Note.Lapse.RecordedAt
	}
	// Once another term has ended, only the revoke still cites the stop.
	if revoke := journal.RevokeOf(r.Find(last.Ended).Event.Data); last.Note.Stop == 0 && revoke != nil && revoke.Decision != nil {
		for _, cause := range revoke.Cause {
			switch record := r.Find(cause); record.Event.Data.(type) {
			case *journal.Release, *journal.Leave:
				return record.Time
			}
		}
	}
	return r.Find(last.Note.Stop).Time
}

// wasFreeAt reports whether the last leader could have been replaced at a time.
func (r *Reader) wasFreeAt(last *Outline, at time.Time) bool {
	return last.Term(r.Find).Ending.IsReleased || at.Sub(last.period.Until) > time.Duration(r.Group.Policy.Lease.Duration)
}
