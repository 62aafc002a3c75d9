package model

import (
	"maps"
	"slices"

	"github.com/leadership-journal/journald/journal"
)

// noteUse starts the times of rule Delist after an applied event.
func (m *Model) noteUse(e *journal.Event) {
	var k *candidate
	components := []string{e.Component}
	switch d := e.Data.(type) {
	case *journal.Alert, *journal.Clear, *journal.Push, *journal.Watch, *journal.Yield, *journal.Hold, *journal.Forget:
		return
	case *journal.Reject:
		if e.Role() == journal.RoleProjector {
			return
		}
	case *journal.Join:
		k, components = m.candidate(d.Candidate), d.Components
	case *journal.Leave:
		k = m.candidate(d.Candidate)
		components = k.components
	case *journal.Health:
		k = m.candidate(d.Candidate)
	case *journal.Exclude:
		k = m.candidate(d.Candidate)
	case *journal.Include:
		k = m.candidate(d.Candidate)
	}
	if k != nil && e.Role() != journal.RoleProjector {
		k.usedAt = m.now
	}
	for _, name := range components {
		m.component(name).usedAt = m.now
	}
}

func (m *Model) delist(c *component, d *journal.Forget) {
	delete(m.components, c.name)
	for _, name := range d.Candidates {
		for _, c := range m.components { // as after a leave
			if t := c.term; t != nil && t.Candidate == name && !m.isHeld(t) {
				t.wasLeft = true
			}
			delete(c.failedToConfirm, m.candidate(name).process())
		}
		delete(m.candidates, name)
	}
}

// delistDecisions assumes that a target shows each intent.
func (m *Model) delistDecisions() (due []string) {
	if m.delistAfter == 0 {
		return nil
	}
	for _, name := range slices.Sorted(maps.Keys(m.candidates)) {
		k := m.candidates[name]
		heard := latestTime(m.lastHeartbeatAt(k.process()), m.lastReport[k.process()])
		isGone := k.joinSequence == 0 || m.hasElapsed(heard, max(m.delistAfter/7, m.policy.Health.StaleAfter))
		leads := slices.ContainsFunc(slices.Collect(maps.Values(m.components)), func(c *component) bool {
			return c.term != nil && !c.hasEnded && k.isHolderOf(c.term)
		})
		if isGone && !k.excluded && !leads && m.hasTimedOut(k.usedAt, m.delistAfter) {
			due = append(due, "forget "+name)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(m.components)) {
		c := m.components[name]
		isOver := (c.term == nil || c.hasEnded) && c.intent == nil && c.schedule == nil && len(c.alerts) == 0 && !m.hasCandidate(c)
		if name != "" && isOver && m.hasTimedOut(c.usedAt, m.delistAfter) {
			due = append(due, name+": forget")
		}
	}
	return due
}
