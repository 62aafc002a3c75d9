package view

import (
	"cmp"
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

func (c *Component) hasMembers() bool {
	return slices.ContainsFunc(c.candidates, (*Candidate).IsMember)
}

// wantSuccessor keeps a component in need of a leader until one works, or its election ends.
// Rule Wanted does so without being told, so that only the date of the vacancy is noted.
func (f *recordApplier) wantSuccessor(c *Component) {
	v := *cmp.Or(c.handoverState().Vacancy, &Vacancy{RecordedAt: f.view.time})
	v.IsWanted = !f.group.has(feature.WantedLeaders)
	c.setVacancy(&v)
}

// noteIntention takes what the reason of a revoke says about a successor in an external election.
func (f *recordApplier) noteIntention(d *journal.Revoke) {
	g, c := f.group, f.component
	if !g.has(feature.Availability) || g.Policy.Election == policy.Managed || c.FromObserver() || c.IsJob() || c.HasEnded() {
		return
	}
	switch {
	case d.Reason == reasonJobFinished:
		c.setVacancy(&Vacancy{End: journal.EndFinished, RecordedAt: f.view.time})
	case d.Reason != reasonShutdown && c.Term.Began == 0: // it has failed to start
		f.wantSuccessor(c)
	case (d.Reason == reasonReleased || d.Reason == reasonYielded) && c.hasMembers() && c.vacancy().End == "":
		// A release is no goodbye, but the leaves of all members can make it one.
		c.setVacancy(&Vacancy{End: journal.EndReleased, RecordedAt: f.view.time, IsWanted: c.vacancy().IsWanted})
	}
}

// updateAvailability derives the times without a leader, and under an unhealthy one, after a change.
func (f *recordApplier) updateAvailability(c *Component) {
	if !f.group.has(feature.WantedLeaders) {
		c.updateLeaderless(f.group, f.view.time)
		return
	}
	f.followDemand(c)
	f.group.followLeaderHealth(c, f.view.time)
	f.group.followUnfitWinners(c)
}
