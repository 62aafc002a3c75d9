package model

import (
	"slices"

	"github.com/leadership-journal/journald/policy"
)

// load returns the number of components that a candidate leads or is about to get (rule
// Balance). Without that policy all loads are 0.
func (m *Model) load(k *candidate) (n int) {
	for _, c := range m.components {
		if t := c.term; t != nil && m.policy.Balance == policy.Even && m.isManaged() {
			n += boolToInt(t.yield == nil && t.Candidate == k.name) + boolToInt(t.yield != nil && t.yield.to == k.name)
		}
	}
	return n
}

// moveDue returns the candidate to which a component must move for balance, or nil.
func (m *Model) moveDue(c *component) *candidate {
	next := m.lighterCandidate(c)
	if next == nil || !m.hasElapsed(m.lastLeaveAt, m.policy.Health.HoldDown) {
		return nil
	}
	load := m.load(m.candidate(c.term.Candidate))
	for _, other := range m.components {
		t := other.term
		if t != nil && t.yield != nil && t.yield.to == next.name {
			return nil // it takes over one at a time
		}
		if m.lighterCandidate(other) == nil {
			continue
		}
		if m.load(m.candidate(t.Candidate)) > load || (t.Candidate == c.term.Candidate && t.epoch < c.term.epoch) {
			return nil // that one goes first
		}
	}
	return next
}

func (m *Model) isYielding(k *candidate) bool {
	for _, c := range m.components {
		if t := c.term; t != nil && t.Candidate == k.name && t.yield != nil {
			return true
		}
	}
	return false
}

// lighterCandidate returns the candidate with the lowest load that could take a component, if
// the leader's load exceeds its own by two.
func (m *Model) lighterCandidate(c *component) *candidate {
	t := c.term
	if t == nil || !t.confirmed || t.yield != nil || t.forcedByOperator || m.hasHolderStopped(t) {
		return nil
	}
	holder := m.candidate(t.Candidate)
	others := slices.DeleteFunc(m.aliveCandidates(m.successors(c, &transfer{})), func(k *candidate) bool {
		return k.priority < holder.priority || m.load(k)+2 > m.load(holder) || m.isYielding(k) || m.isStruckOut(k)
	})
	if len(others) == 0 || !m.isAlive(holder) || m.isFailing(holder) {
		return nil
	}
	return slices.MinFunc(others, m.byLoad)
}
