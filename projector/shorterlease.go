package projector

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// An instance that has not seen a holder's heartbeat must assume the longest
// lease that may be in use. Time alone does not end that, since a holder may
// renew without hearing of a new policy. So the active instance records when the
// heartbeats show the shorter lease (rule ShorterLease).

// watchShorterLease is called for each policy, and for each group at a takeover.
func (c *Core) watchShorterLease(g *view.Group) {
	delete(c.shorterLeases, g.Name)
	// The record refers to the configured policy, so the group needs one.
	isShorter := g.Policy.Election == policy.Managed && g.LongestLease > g.Policy.Lease.Duration && g.FromFile != nil
	if isShorter && feature.ShorterLeases.In(c.view.Rules()) {
		c.shorterLeases[g.Name] = noDeadline
	}
}

// settleLeases looks at a group once its longer lease has passed, and then once in each lease.
func (c *Core) settleLeases(now time.Time, at time.Duration, work *Work) {
	if len(c.shorterLeases) == 0 {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(c.shorterLeases)) {
		switch g, due := c.view.Group(name), c.shorterLeases[name]; {
		case g == nil:
			delete(c.shorterLeases, name)
			continue
		case due == noDeadline:
			c.shorterLeases[name] = at + time.Duration(g.LongestLease)
		case due > at:
		case c.leases.mayExceedPolicy(g):
			c.shorterLeases[name] = at + time.Duration(g.Policy.Lease.Duration)
		default:
			delete(c.shorterLeases, name)
			c.queueBatch(pendingBatch{}, []journal.Event{c.settlement(g, now)})
			continue
		}
		work.wakeAt(now.Add(c.shorterLeases[name] - at))
	}
}

func (c *Core) settlement(g *view.Group, now time.Time) journal.Event {
	return journal.Event{
		ID: fmt.Sprintf("settles-%d-%d", g.Configured, c.takeoverSequence), Source: c.eventSource, Group: g.Name, Time: now,
		Data: &journal.Policy{
			Policy: g.Policy, Settles: g.Configured, Decision: &journal.Decision{Projector: c.takeoverSequence},
			Order: journal.Order{Actor: "journald", Reason: "no candidate uses the lease of " + g.LongestLease.String() + " any more"},
		},
	}
}

// mayExceedPolicy reports whether a process may have a longer lease than that of the group's policy.
func (l *leaseTracker) mayExceedPolicy(g *view.Group) bool {
	isLonger := func(lease *candidateLease) bool {
		duration := l.duration(g, lease)
		mayLast := !lease.expired || l.updatedAt-lease.renewedAt < duration // the count may have missed a renewal
		return mayLast && duration > time.Duration(g.Policy.Lease.Duration)
	}
	for name := range g.Candidates {
		if slices.ContainsFunc(l.leases[candidateKey{g.Name, name}], isLonger) {
			return true
		}
	}
	return !l.watchesHeartbeats
}
