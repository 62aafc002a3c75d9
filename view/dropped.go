package view

import (
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/journal"
)

// An order may be accepted and yet never be carried out, long after its sender has
// stopped watching. So that raises an alert (rule OrderDropped).

const droppedShownFor = time.Hour

// droppedOrder is an order that journald has given up.
type droppedOrder struct {
	Sequence uint64    `json:"sequence"`
	At       time.Time `json:"at"`
	Says     string    `json:"says"`
}

func newDroppedOrder(kind string, sequence uint64, at time.Time, why string) *droppedOrder {
	return &droppedOrder{Sequence: sequence, At: at, Says: fmt.Sprintf("%s was dropped at %s: %s", kind, formatTime(at), truncate(why))}
}

// droppedTransfer describes the stored transfer, which has expired or become impossible. It
// returns nil if the leader has changed as ordered anyway.
func (g *Group) droppedTransfer(c *Component, now time.Time) *droppedOrder {
	switch order, t := c.Handover.Transfer, c.Term; {
	case !g.has(feature.DroppedOrders), t == nil && order.To == "", t != nil && t.Candidate == order.To:
		return nil
	case c.pendingTransfer(now) == nil:
		return newDroppedOrder("a transfer", order.Sequence, order.Until, "no successor was ready within a lease")
	default:
		return newDroppedOrder("a transfer", order.Sequence, now, g.transferObstacle(c, order.To, order.Force, now))
	}
}

// isFulfilledBy reports whether a term, which may be nil, is what the schedule asks for.
func (s *Schedule) isFulfilledBy(t *Term) bool {
	return t != nil && (t.Candidate == s.To || (s.To == "" && t.Candidate != s.From))
}

// lastDroppedOrder returns that of the component or the group, or nil. An expiry has no record.
func (d *decider) lastDroppedOrder() (last *droppedOrder) {
	var name string
	if c := d.component; c != nil {
		name, last = c.Name, c.handoverState().Dropped
		if t := c.handoverState().Transfer; t != nil && !t.Until.IsZero() && d.deadlinePassed(t.Until) {
			last = d.group.droppedTransfer(c, d.now)
		}
	}
	for i := range d.group.Pending {
		if p := &d.group.Pending[i]; p.Component == name && d.deadlinePassed(p.Until) && (last == nil || p.Until.After(last.At)) {
			last = newDroppedOrder("an order", p.Sequence, p.Until, "nobody approved it in time")
		}
	}
	return last
}

func (d *decider) updateOrderDroppedAlert() {
	if !d.group.has(feature.DroppedOrders) {
		return
	}
	switch last := d.lastDroppedOrder(); {
	case last == nil:
		d.clearAlert(alertOrderDropped, "there is a newer order", 0)
	case d.component != nil && d.group.isRetired(d.component):
		d.clearAlert(alertOrderDropped, "the election has ended", 0)
	case d.deadlinePassed(last.At.Add(droppedShownFor)):
		d.clearAlert(alertOrderDropped, "an hour has passed; the order stays dropped", 0)
	default:
		alert := &journal.Alert{Name: alertOrderDropped, Subject: fmt.Sprint("record ", last.Sequence), Reason: last.Says}
		d.raiseAlertAbout(alert, last.Sequence, last.Says, "another order was dropped since")
	}
}
