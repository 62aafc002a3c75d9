package projector

import (
	"time"

	"github.com/leadership-journal/journald/alive"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// renewalLog has the time from which this instance counts the lease of each
// candidate. It decides nothing. Unlike the leaseTracker, which must wait long
// enough, it is kept on a standby too, and gives no new lease when a watch
// starts again.
type renewalLog map[alive.Key]renewal

type renewal struct {
	at       time.Time
	revision uint64
	lease    time.Duration
}

func (l renewalLog) heartbeatReceived(c *alive.Change) {
	// A new watch repeats the heartbeats of the last one.
	if c.Until == 0 && c.Revision != l[c.Key].revision {
		l[c.Key] = renewal{at: c.Received, revision: c.Revision, lease: time.Duration(c.Lease)}
	}
}

// recordApplied starts a lease with a candidate's first term, as the active
// instance does, and forgets a candidate that leaves.
func (l renewalLog) recordApplied(r *journal.Record, result view.Result, at time.Time) {
	if result.Verdict != view.Applied {
		return
	}
	switch d := r.Event.Data.(type) {
	case *journal.Grant:
		if g := result.Group; g.Policy.Election == policy.Managed && len(g.LedBy(d.Candidate)) == 1 {
			key := alive.Key{Group: g.Name, Candidate: d.Candidate}
			l[key] = renewal{at: at, revision: l[key].revision}
		}
	case *journal.Leave:
		delete(l, alive.Key{Group: result.Group.Name, Candidate: d.Candidate})
	}
}

// LeaseUsed returns the part of its lease that has passed since this instance saw
// the holder of a component renew it. It is 0 without a managed term.
func (p *Projector) LeaseUsed(group, component string) float64 {
	p.mu.RLock()
	defer p.mu.RUnlock()

	g := p.core.View().Group(group)
	if p.cfg.Alive == nil || g == nil || g.Policy.Election != policy.Managed {
		return 0
	}
	c := g.Components[component]
	if c == nil || c.Term == nil {
		return 0
	}

	last, ok := p.renewals[alive.Key{Group: group, Candidate: c.Term.Candidate}]
	if !ok {
		last.at = p.startedAt
	}
	lease := max(time.Duration(g.Policy.Lease.Duration), last.lease)
	return float64(time.Since(last.at)) / float64(lease)
}
