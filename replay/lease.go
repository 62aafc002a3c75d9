package replay

import (
	"time"

	"github.com/leadership-journal/journald/internal/tracker"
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
	return tracker.LeaseExpiredSince(g, c)
}
