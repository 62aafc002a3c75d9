package replay

import (
	"slices"
	"time"

	"github.com/leadership-journal/journald/view"
)

// LeaseExpiredSince returns the time at which the holder of a component's open
// term lost its lease, or the zero time.
//
// A holder keeps its term after its lease has expired while no other candidate
// can take over. The journal shows this only by the alert NoLeader, which
// follows after the policy's leaderlessAfter. So the result is the time of the
// alert minus leaderlessAfter. The result is also zero if the view shows the
// component without a leader for another reason.
func LeaseExpiredSince(g *view.Group, c *view.Component) time.Time {
	if c.Term == nil || (!c.LeaderlessSince.IsZero() && !c.Term.HasLapsed()) {
		return time.Time{}
	}

	// The epoch is the sequence at which the term began, so this skips an
	// alert that is left over from before the term.
	i := slices.IndexFunc(c.Alerts, func(a view.Alert) bool {
		return a.Name == "NoLeader" && a.Sequence > c.Term.Epoch
	})
	if c.Term.HasLapsed() {
		return c.Vacancy().StoppedBy
	}
	if i < 0 || (c.Handover != nil && c.Handover.Failures != nil) { // the alert may be about a crash loop
		return time.Time{}
	}
	return c.Alerts[i].Since.Add(-time.Duration(g.Policy.LeaderlessAfter))
}
