package view

import (
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// Availability is what clients of a component get.
type Availability string

// A component is in exactly one of these states.
const (
	Led       Availability = "led"        // a confirmed leader keeps up the signs of life that it has promised
	Down      Availability = "down"       // a leader is wanted, and none works
	NotKnown  Availability = "unknown"    // the leader is silent, or its election can't be observed
	NotWanted Availability = "not-wanted" // nobody leads, and nobody should
)

// Availability returns the state of a component by the journal, and the start of a downtime or of an unknown time.
func (g *Group) Availability(c *Component) (state Availability, since time.Time) {
	if unknown := g.UnobservedSince(c); !unknown.IsZero() && !c.HasEnded() {
		return NotKnown, unknown
	}
	return g.LastKnownAvailability(c)
}

// LastKnownAvailability is [Group.Availability] without the state NotKnown. A history needs it, because
// an unknown time gets this state if a later record shows that the journal has missed nothing.
func (g *Group) LastKnownAvailability(c *Component) (state Availability, since time.Time) {
	switch down := g.DownSince(c); {
	case c.HasEnded():
	case !down.IsZero():
		return Down, down
	case g.isLed(c), g.hasObservedLeader(c):
		return Led, time.Time{}
	}
	return NotWanted, time.Time{}
}

// isWorking reports whether a holder has begun its work, and not stopped it.
func (g *Group) isWorking(t *Term) bool {
	return t.Stopped == 0 && (t.Began != 0 || t.Confirmed || g.worksFromGrant())
}

// worksFromGrant reports whether old rules apply, by which an external term needs no confirmation to count as work.
func (g *Group) worksFromGrant() bool {
	return g.Policy.Election != policy.Managed && !g.has(feature.Availability)
}

// awaitsConfirm reports whether a service has won its lock, and has not announced its address.
func (g *Group) awaitsConfirm(c *Component) bool {
	t := c.Term
	return t != nil && !t.Confirmed && t.Began == 0 && g.Policy.Election != policy.Managed && g.has(feature.Availability)
}

// updateLeaderless sets or resets the time since which a component needs a leader and has none.
func (c *Component) updateLeaderless(g *Group, now time.Time) {
	t := c.Term
	hasLeader := t != nil && !t.Released && g.HolderLeft(t) == 0 && (!g.has(feature.Downtime) || g.isWorking(t))
	switch {
	case hasLeader, !g.needsLeader(c), g.hasObservedLeader(c):
		c.LeaderlessSince = time.Time{}
	case c.LeaderlessSince.IsZero():
		c.LeaderlessSince = now
	}
}

// needsLeader reports whether time without a leader is downtime (rule Wanted). The best evidence comes first.
func (g *Group) needsLeader(c *Component) bool {
	switch v := c.vacancy(); {
	case c.HasEnded(), c.IsJob():
		return false
	case v.IsWanted, g.awaitsConfirm(c):
		return true
	case c.FromObserver():
		return c.Leader() != nil || c.Handover.Vacancy != nil
	case v.End == journal.EndFinished && g.has(feature.Availability):
		return false
	default:
		return c.hasMembers() || c.Leader() != nil || v.End == journal.EndFailed || v.IsCleared
	}
}

// isSuccessorOverdue reports whether a gap counts for rule NoLeader. The
// confirmed term of a managed group is left to its lease.
func (g *Group) isSuccessorOverdue(c *Component) bool {
	if t := c.Term; t != nil && g.Policy.Election == policy.Managed && !t.Released && g.HolderLeft(t) == 0 {
		wasLeft := t.Stopped != 0 && !t.HasLapsed() && g.has(feature.FinalLeave)
		if !wasLeft && (t.Confirmed || !g.has(feature.Failures)) {
			return false
		}
	}
	switch v := c.vacancy(); {
	case v.IsWanted, g.awaitsConfirm(c) && c.Term.Stopped == 0:
		return true
	case v.End == journal.EndReleased:
		return c.hasMembers()
	default:
		return v.End != journal.EndFinished && v.End != journal.EndAbandoned
	}
}

// isAfterGoodbye reports whether the last leader has stopped in order, and nothing asks for another.
// The service may be restarting, so the time is downtime until the election ends (rule Goodbye).
func (g *Group) isAfterGoodbye(c *Component) bool {
	return c.vacancy().End == journal.EndReleased && !c.LeaderlessSince.IsZero() && !g.isSuccessorOverdue(c)
}

func (c *Component) hasMembers() bool {
	return slices.ContainsFunc(c.candidates, (*Candidate).IsMember)
}

// noteContender is called before a candidate joins for a component, or wins its lock. If
// no successor was overdue until then, the time of rule NoLeader starts now.
func (f *recordApplier) noteContender(c *Component) {
	switch v := c.vacancy(); {
	case v.IsWanted:
	case v.End == journal.EndReleased && !c.hasMembers():
		v.NeededSince = f.view.time
	case !f.group.has(feature.Availability):
	case v.End == journal.EndFinished && !c.FromObserver():
		c.Handover.Vacancy = nil
	case v.End == journal.EndFinished, v.End == journal.EndAbandoned:
		v.NeededSince = f.view.time
	}
}

// wantSuccessor keeps a component in need of a leader until one works, or its election ends.
func (f *recordApplier) wantSuccessor(c *Component) {
	h := c.mutableHandover()
	if h.Vacancy == nil {
		h.Vacancy = &Vacancy{RecordedAt: f.view.time}
	}
	h.Vacancy.IsWanted = true
}

// noteIntention takes what the reason of a revoke says about a successor in an external election.
func (f *recordApplier) noteIntention(d *journal.Revoke) {
	g, c := f.group, f.component
	if !g.has(feature.Availability) || g.Policy.Election == policy.Managed || c.FromObserver() || c.IsJob() || c.HasEnded() {
		return
	}
	switch {
	case d.Reason == reasonJobFinished:
		c.mutableHandover().Vacancy = &Vacancy{End: journal.EndFinished, RecordedAt: f.view.time}
	case d.Reason != reasonShutdown && c.Term.Began == 0: // it has failed to start
		f.wantSuccessor(c)
	case (d.Reason == reasonReleased || d.Reason == reasonYielded) && c.hasMembers() && c.vacancy().End == "":
		// A release is no goodbye, but the leaves of all members can make it one.
		c.mutableHandover().Vacancy = &Vacancy{End: journal.EndReleased, RecordedAt: f.view.time, IsWanted: c.vacancy().IsWanted}
	}
}

// noteLeave takes what a candidate's leave says about its components.
func (f *recordApplier) noteLeave(k *Candidate, reason string) {
	for _, name := range k.Components {
		c := f.group.Components[name]
		if last := c.LastEndedTerm(); last != nil && last.Candidate == k.Name {
			f.noteOvertakenStop(c, last)
		}
		switch {
		case !f.group.has(feature.Availability) || c.vacancy().End != journal.EndReleased:
		case journal.IsFailure(reason):
			f.wantSuccessor(c)
		case f.occurredAt.Sub(c.LeaderlessSince) > lateReportsWithin: // it has waited, and has not just stopped with the leader
			c.Handover.Vacancy.LeftAt = f.occurredAt
		}
	}
}

// unwantedSince returns the time since which nobody has asked for a successor, or zero.
func (g *Group) unwantedSince(c *Component) time.Time {
	if v := c.vacancy(); v.End == journal.EndFinished || (g.has(feature.Availability) && g.isAfterGoodbye(c) && !c.FromObserver()) {
		return maxTime(c.LeaderlessSince, v.LeftAt)
	}
	return time.Time{}
}

// endUnwantedElection ends an election that nobody has taken up again (rules ElectionEnd and Goodbye).
func (d *decider) endUnwantedElection() {
	g, c, v := d.group, d.component, d.component.vacancy()
	// A leave keeps an external term open, and may be that of an agent whose service goes on leading.
	mayWork := c.Term != nil && !c.Term.Released && !d.isAudit
	if c.Leader() == nil || mayWork || !g.UnobservedSince(c).IsZero() {
		return
	}
	reason, due := "its last holder has finished", v.RecordedAt.Add(time.Duration(g.Policy.LeaderlessAfter))
	switch {
	case v.End == journal.EndFinished && c.Term == nil && !v.IsWanted:
	case v.End == journal.EndReleased && !g.unwantedSince(c).IsZero():
		reason, due = "the service has stopped in order, and has not returned", maxTime(v.RecordedAt, v.LeftAt).Add(g.goneAfter())
		due = maxTime(due, d.liveness.ResumedAt.Add(time.Duration(g.Policy.Health.StaleAfter)))
	default:
		return
	}
	if d.deadlinePassed(due) {
		d.decidedEvents = []journal.Data{&journal.Withdraw{
			Session: c.Leader().Session, Reason: reason, Ends: true, Decision: &journal.Decision{},
		}}
		d.causeSequences = sequenceAsCauseList(c.leadershipLossSequence())
	}
}
