package projector

import (
	"time"

	"github.com/leadership-journal/journald/view"
)

// ReadLive is like [Projector.Read], but also passes the inputs of a decision
// that are not in the journal: the current time by the log's clock, and the
// liveness of the candidates, which is derived from their heartbeats.
//
// Only the active instance tracks liveness. A standby reports every candidate
// as alive.
//
// read runs under the projector's read lock. It must not modify or retain v or
// live, and must not call the projector.
func (p *Projector) ReadLive(read func(v *view.View, now time.Time, live view.Liveness)) {
	p.mu.RLock()
	defer p.mu.RUnlock()
	read(p.core.View(), p.now(), p.core.Liveness())
}

// Liveness returns the expired leases and silent candidates, as this core sees
// them. The caller must not change the result, which is valid until the next
// Poll.
func (c *Core) Liveness() view.Liveness {
	live := c.leases.liveness
	live.Proven, live.ResumedAt, live.Redirected, live.Postponed = c.proven, c.resumedAt, c.redirected, c.postponed
	if c.view.ForgetAfter() != 0 {
		live.IsConfigured = c.isConfigured
	}
	return live
}
