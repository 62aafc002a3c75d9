package projector

import "time"

// FreezeInPoll leaves the projector as a freeze of this length within a poll does: its
// clock has moved on, and the poll has only just ended.
func (p *Projector) FreezeInPoll(length time.Duration) {
	p.withLock(func() {
		p.startedAt = p.startedAt.Add(-length)
		p.core.lapses.origin, p.status.Ticked = p.startedAt, time.Now()
	})
}
