package whatif

import (
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// gapTimes measures the total time that each component has no leader.
type gapTimes struct {
	// Holders with an expired lease, and the time of the expiry.
	expired   map[view.Holder]time.Time
	totalGap  map[string]time.Duration
	openSince map[string]time.Time // start of each gap that has not ended
	lastEnd   map[string]time.Time // end of each component's last gap
	withdrawn map[string]bool      // components without a leader info, since an operator or a service withdrew it
}

// updateAfter starts or ends gaps after a record. Most records concern one
// component. A record about a candidate may concern all components of the
// group.
func (l *gapTimes) updateAfter(r *journal.Record, result view.Result, now time.Time) {
	if result.Component != nil {
		l.updateWithdrawn(r)
		l.updateComponent(result.Group, result.Component, now)
		return
	}
	switch r.Event.Data.(type) {
	case *journal.Join, *journal.Leave, *journal.Policy:
		for _, c := range result.Group.Components {
			l.updateComponent(result.Group, c, now)
		}
	}
}

// updateWithdrawn notes the components that need no leader, because an event
// withdrew their leader info.
//
// If the leader info is missing only because a policy removed it after the last
// term, the component still needs a leader.
func (l *gapTimes) updateWithdrawn(r *journal.Record) {
	name := r.Event.Group + "/" + r.Event.Component
	switch r.Event.Data.(type) {
	case *journal.Withdraw:
		l.withdrawn[name] = true
	case *journal.Confirm:
		delete(l.withdrawn, name)
	}
}

// updateComponent starts or ends a gap if the component has lost or found a
// leader.
func (l *gapTimes) updateComponent(g *view.Group, c *view.Component, now time.Time) {
	name, since := g.Name+"/"+c.Name, c.LeaderlessSince
	if since.IsZero() && c.Term != nil {
		since = l.expired[view.Holder{Group: g.Name, Candidate: c.Term.Candidate, Incarnation: c.Term.Incarnation}]
	}
	if since.IsZero() && c.Term == nil && c.Intent != nil && !l.withdrawn[name] {
		since = now
	}
	start, hadGap := l.openSince[name]
	switch hasGap := !since.IsZero(); {
	case hasGap && !hadGap:
		// A revoke may state an earlier time, within the previous gap.
		if end := l.lastEnd[name]; since.Before(end) {
			since = end
		}
		l.openSince[name] = since
	case !hasGap && hadGap:
		l.lastEnd[name] = c.GapEnd(now)
		l.totalGap[name] += g.KnownDuration(c, view.Period{Since: start, Until: l.lastEnd[name]})
		delete(l.openSince, name)
	}
}

// finish adds the gaps that have not ended, up to the end of the journal.
func (l *gapTimes) finish(v *view.View, now time.Time) {
	for _, g := range v.Groups() {
		for _, c := range g.Components {
			name := g.Name + "/" + c.Name
			if since, isOpen := l.openSince[name]; isOpen {
				l.totalGap[name] += g.KnownDuration(c, view.Period{Since: since, Until: now})
			}
		}
	}
	clear(l.openSince)
}
