package view

import (
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/lib/feature"
	"github.com/leadership-journal/journald/journal"
)

const droppedShownFor = time.Hour

// lastDroppedOrder returns that of the component or the group, or nil. An expiry has no record.
func (d *decider) lastDroppedOrder() (last *droppedOrder) {
	var name string
	if c := d.component; c != nil {
		if name, last = c.Name, c.handoverState().Dropped; last != nil && last.IsCanceled {
			last = nil
		}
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
