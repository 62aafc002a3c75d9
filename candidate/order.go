package candidate

import (
	"time"

	"github.com/leadership-journal/journald/client"
)

// receivedOrder is an order to yield. Its lifetime counts from its arrival, so that it also ends while journald does not answer.
type receivedOrder struct {
	client.Yield

	at time.Duration // a reading of the clock
}

// noteOrder takes the term's order from a standing. It is nil if there is none, or none any more.
func (t *termRun) noteOrder(yield *client.Yield) {
	if yield == nil {
		t.order.Store(nil)
		return
	}
	next := &receivedOrder{Yield: *yield, at: t.candidate.cfg.clock()}
	if known := t.order.Load(); known != nil && known.Sequence == yield.Sequence {
		next.at = known.at
	}
	t.order.Store(next)
}

// orderInForce returns nil unless the term has an order that is neither withdrawn nor expired.
func (t *termRun) orderInForce() *client.Yield {
	order := t.order.Load()
	if order == nil || (order.Lifetime != 0 && t.candidate.cfg.clock()-order.at >= time.Duration(order.Lifetime)) {
		return nil
	}
	return &order.Yield
}
