package natsgateway

import (
	"time"
)

// dropLogInterval is the time for which dropped events are summed up in one line of the log.
const dropLogInterval = 2 * time.Second

// drops counts the refused events of one sender that had no reply subject. Only
// the log can tell of them.
type drops struct {
	count      int
	lastReason string
}

func (g *Gateway) noteDropped(sender, reason string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.dropped[sender] = drops{count: g.dropped[sender].count + 1, lastReason: reason}
}

// logDropped logs the events that were dropped since the last call.
func (g *Gateway) logDropped() {
	g.mu.Lock()
	dropped := g.dropped
	g.dropped = map[string]drops{}
	g.mu.Unlock()

	for sender, d := range dropped {
		g.opts.Logger.Warn("events of a NATS client dropped; it should wait for acknowledgements",
			"sender", sender, "events", d.count, "lastReason", d.lastReason)
	}
}
