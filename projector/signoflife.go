package projector

import (
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// noteHeard notes a heartbeat, join or health report, for which a transfer may be waiting (rule SignOfLife).
func (l *leaseTracker) noteHeard(lease *candidateLease) {
	h, before := lease.holder, lease.heardAtSequence
	lease.heardAtSequence = l.view.Sequence()
	if g := l.view.Group(h.Group); g != nil && g.Candidates[h.Candidate] != nil && g.Candidates[h.Candidate].Called > before {
		l.view.RequeueTransfers(g, h.Candidate)
		l.checkSoon(lease) // a heartbeat brings no poll otherwise
	}
}

// heardSince implements [view.Liveness.HeardSince]. A candidate that sends no heartbeats at
// all can't be asked. It counts as alive until it lapses or falls silent.
func (l *leaseTracker) heardSince(h view.Holder, sequence uint64) bool {
	for _, lease := range l.leases[candidateKey{h.Group, h.Candidate}] {
		if lease.holder == h {
			// Heartbeats are lost in a restart, so a managed candidate must at least have joined or reported since.
			isKnown := lease.heardAtSequence != 0 || l.view.Group(h.Group).Policy.Election != policy.Managed
			return lease.heardAtSequence >= sequence || (!lease.ownsHeartbeatKey && isKnown)
		}
	}
	return true
}

// decidingLiveness is for real decisions only. Nobody answers the order of a dry run.
func (c *Core) decidingLiveness() view.Liveness {
	live := c.Liveness()
	live.HeardSince = c.leases.heardSince
	return live
}
