package model

import (
	"time"

	"github.com/leadership-journal/journald/journal"
)

// drop is the end of an order that was not carried out (rule OrderDropped). The zero value is none.
type drop struct {
	at    time.Time
	after uint64 // an alert from before this record is about another order
}

// dropOfTransfer returns the end of the component's transfer, which has expired or become impossible.
func (m *Model) dropOfTransfer(c *component) drop {
	switch order, t := c.transfer, c.term; {
	case t == nil && order.to == "", t != nil && t.Candidate == order.to:
		return drop{}
	case m.pendingTransfer(c) == nil:
		return drop{order.expiresAt, order.sequence}
	}
	return drop{m.now, m.sequence}
}

// dropTransfer gives up a transfer that is impossible, or has expired while an instance was active.
func (m *Model) dropTransfer(c *component) {
	if order := c.transfer; order != nil &&
		(!m.isTransferPossible(c, order) || (m.pendingTransfer(c) == nil && order.sequence < m.lastProjectorRecord)) {
		c.dropped, c.transfer = m.dropOfTransfer(c), nil
	}
}

func (m *Model) needsOrderDroppedAlert(c *component) bool {
	last, raised := c.dropped, c.alerts["OrderDropped"]
	if c.transfer != nil && m.pendingTransfer(c) == nil {
		last = m.dropOfTransfer(c)
	}
	return m.now.Before(last.at.Add(time.Hour)) && (raised == 0 || raised > last.after)
}

// isYieldWithdrawable reports whether rule Withdrawal applies to the yield of the open term.
func (m *Model) isYieldWithdrawable(c *component) bool {
	t := c.term
	return t != nil && t.yield != nil && t.yield.transfer != nil && !t.yield.balances && !t.released && !m.isManaged()
}

func (m *Model) hasYieldExpired(c *component) bool {
	return m.isYieldWithdrawable(c) && m.hasTimedOut(c.term.yield.at, m.releaseWithin(c.term)+m.policy.ConfirmWithin) &&
		m.hasElapsed(m.takeoverAt, m.policy.LeaderlessAfter)
}

// reject ends a transfer of an external election, or a schedule.
func (m *Model) reject(c *component, d *journal.Reject) {
	switch {
	case m.isYieldWithdrawable(c) && c.term.yield.transfer.sequence == d.Sequence:
		c.term.yield, c.dropped = nil, drop{}
		if d.Decision != nil {
			c.dropped = drop{m.now, m.sequence}
		}
	case c.transfer != nil && c.transfer.sequence == d.Sequence:
		c.transfer, c.dropped = nil, drop{}
	default:
		m.endSchedule(c, d)
	}
}

func (m *Model) withdrawYields() {
	for _, c := range m.components {
		if m.isYieldWithdrawable(c) {
			c.term.yield, c.dropped = nil, drop{m.now, m.sequence}
		}
	}
}
