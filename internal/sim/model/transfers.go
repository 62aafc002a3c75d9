package model

import (
	"slices"
	"time"
)

// This file models rules SignOfLife and Fallback.

func (m *Model) transferLifetime() time.Duration {
	if m.isManaged() {
		return time.Duration(m.policy.Lease.Duration)
	}
	return time.Duration(m.policy.Health.StaleAfter)
}

// call begins the wait for signs of life, which a new instance begins again.
func (m *Model) call(order *transfer) {
	order.calledAt, order.revisions = m.sequence, map[Process]uint64{}
	for _, k := range m.candidates {
		order.revisions[k.process()] = m.Revision(k.process())
	}
}

// answering returns the successors, best first, to which an order may hand over now.
func (m *Model) answering(successors []*candidate, order *transfer) []*candidate {
	isMute := func(k *candidate) bool {
		revision, isCalled := order.revisions[k.process()]
		isHeard := m.Revision(k.process()) != revision || k.lastReportSequence > order.calledAt
		return isCalled && !order.force && !isHeard
	}
	waited := m.transferLifetime() - order.expiresAt.Sub(m.now)
	if len(successors) > 0 && isMute(successors[0]) && waited < min(2*time.Duration(m.policy.Lease.RenewEvery), m.transferLifetime()/3*2) {
		return nil
	}
	return slices.DeleteFunc(successors, isMute)
}

// fallback returns the drained leader that may return, or nil.
func (m *Model) fallback(c *component) *candidate {
	t := c.term
	if t == nil || !t.released || t.yield == nil || t.yield.transfer == nil {
		if t = c.drainedTerm; t == nil || m.hasElapsed(t.endedAt, m.policy.Health.Window) {
			return nil
		}
	}
	if k := m.candidate(t.Candidate); k.excluded && k.joinedFor(c.name) && m.isAlive(k) && !m.isStopping(c, k) && m.strikeSortKey(k) == 0 {
		return k
	}
	return nil
}
