package model

import (
	"time"

	"github.com/leadership-journal/journald/journal"
)

// schedule is a transfer that waits for its time (rule Schedule).
type schedule struct {
	transfer
	at   time.Time
	from string
}

func (m *Model) applySchedule(c *component, d *journal.Schedule) string {
	if c.schedule != nil || c.term == nil || !d.At.After(m.now) || (d.To != "" && !m.candidate(d.To).joinedFor(c.name)) {
		return "invalid"
	}
	c.schedule = &schedule{transfer: transfer{to: d.To, force: d.Force}, at: d.At, from: c.term.Candidate}
	c.dropped = drop{}
	return "applied"
}

func (m *Model) scheduleDecisions(c *component) []string {
	s, t := c.schedule, c.term
	switch {
	case s == nil || m.now.Before(s.at):
		return nil
	case m.now.Sub(s.at) >= 5*time.Minute, s.isFulfilledBy(t):
		return []string{"reject"}
	case m.isTransferPossible(c, &s.transfer) && (s.force || len(m.aliveCandidates(m.successors(c, &s.transfer))) > 0):
		return []string{"transfer"}
	}
	return nil
}

func (s *schedule) isFulfilledBy(t *term) bool {
	return t != nil && (t.Candidate == s.to || (s.to == "" && t.Candidate != s.from))
}

func (m *Model) endSchedule(c *component, d *journal.Reject) {
	if d.Decision != nil && !c.schedule.isFulfilledBy(c.term) {
		c.dropped = drop{m.now, m.sequence}
	}
	c.schedule = nil
}
