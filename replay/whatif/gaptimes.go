package whatif

import (
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// gapTimes adds up the gaps of each component in a simulation, the periods in
// which it needed a leader and had none. The totals show whether another policy
// would have meant more or less downtime.
//
// Call updateAfter for each applied record, and finish before reading totalGap.
// Time in which an election was not observed is not counted.
type gapTimes struct {
	// expired holds the time at which each expired lease ran out. The
	// simulation owns and updates this map.
	expired map[view.Holder]time.Time

	// The maps below are keyed by GROUP/COMPONENT.

	totalGap    map[string]time.Duration // sum of the gaps that have ended
	openSince   map[string]time.Time     // start of the current gap, if any
	lastEnd     map[string]time.Time     // end of the previous gap
	withdrawn   map[string]bool          // the leader was taken down on purpose
	unconfirmed map[string]bool          // the open term counts as led without its confirmation
}

// updateAfter starts or ends gaps after a record. Most records concern one
// component. A record about a candidate may concern all components of the
// group.
func (t *gapTimes) updateAfter(r *journal.Record, result view.Result, now time.Time) {
	if result.Component != nil {
		if result.Verdict != view.PendingApproval {
			t.updateWithdrawn(r)
		}
		t.updateComponent(result.Group, result.Component, now)
		t.addLateTime(r, result)
		return
	}

	switch r.Event.Data.(type) {
	case *journal.Join, *journal.Leave, *journal.Policy:
		for _, c := range result.Group.Components {
			t.updateComponent(result.Group, c, now)
		}
	}
}

// addLateTime adds the time without a leader that a record shows in hindsight.
func (t *gapTimes) addLateTime(r *journal.Record, result view.Result) {
	name, term := r.Event.Group+"/"+r.Event.Component, result.Component.Term
	if gap := result.LateGap; gap != nil {
		t.totalGap[name] += gap.Until.Sub(gap.Since)
	}
	isFirstConfirm := term != nil && term.ConfirmedBy == r.Sequence && term.Began != 0
	if end := t.lastEnd[name]; isFirstConfirm && !end.IsZero() && !end.Before(term.Since) {
		t.lastEnd[name] = result.Component.LeaderlessUntil(end)
		t.totalGap[name] += max(t.lastEnd[name].Sub(end), 0)
	}
}

// updateWithdrawn notes the components that need no leader, because an event
// withdrew their leader info.
//
// If the leader info is missing only because a policy removed it after the last
// term, the component still needs a leader.
func (t *gapTimes) updateWithdrawn(r *journal.Record) {
	name := r.Event.Group + "/" + r.Event.Component
	switch r.Event.Data.(type) {
	case *journal.Withdraw:
		t.withdrawn[name] = true
	case *journal.Confirm:
		delete(t.withdrawn, name)
	}
}

// updateComponent starts or ends a gap if the component has lost or found a
// leader.
func (t *gapTimes) updateComponent(g *view.Group, c *view.Component, now time.Time) {
	name := g.Name + "/" + c.Name

	// Find the start of the gap, which stays zero if there is none. Two
	// cases count in addition to those that the view reports.
	since := c.LeaderlessSince
	wasUnconfirmed := t.unconfirmed[name]
	t.unconfirmed[name] = c.Term != nil && c.Term.Began == 0 && c.Term.Stopped == 0 && !since.IsZero() &&
		!c.Term.Released && g.HolderLeft(c.Term) == 0
	if t.unconfirmed[name] {
		since = time.Time{} // a simulated grant gets no confirmation; a real one adds its delay
	} else if wasUnconfirmed && !since.IsZero() {
		since = now
	}
	if since.IsZero() && c.Term != nil {
		// The term is open, but its holder's lease may have expired.
		since = t.expired[view.Holder{
			Group:       g.Name,
			Candidate:   c.Term.Candidate,
			Incarnation: c.Term.Incarnation,
		}]
		if !since.IsZero() && c.Term.Began != 0 { // these rules count from the last renewal
			since = since.Add(-time.Duration(g.Policy.Lease.Duration))
		}
	}
	if since.IsZero() && c.Term == nil && c.Intent != nil && !t.withdrawn[name] {
		// The component has had a leader and still needs one.
		since = now
	}

	start, hadGap := t.openSince[name]
	hasGap := !since.IsZero()
	switch {
	case hasGap && !hadGap:
		// A revoke may be backdated into the previous gap. Don't count that
		// time twice.
		if end := t.lastEnd[name]; since.Before(end) {
			since = end
		}
		t.openSince[name] = since
	case !hasGap && hadGap:
		t.lastEnd[name] = c.LeaderlessUntil(now)
		t.totalGap[name] += g.ObservedDuration(c, view.Period{Since: start, Until: t.lastEnd[name]})
		delete(t.openSince, name)
	}
}

// finish adds the gaps that have not ended, up to the end of the journal.
func (t *gapTimes) finish(v *view.View, now time.Time) {
	for _, g := range v.Groups() {
		for _, c := range g.Components {
			name := g.Name + "/" + c.Name
			if since, isOpen := t.openSince[name]; isOpen {
				t.totalGap[name] += g.ObservedDuration(c, view.Period{Since: since, Until: now})
			}
		}
	}
	clear(t.openSince)
}
