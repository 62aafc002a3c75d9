package model

import "time"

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
