package view

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// maxPendingOrders limits the orders of a group that wait for their approval.
const maxPendingOrders = 64

// PendingOrder is an order that waits for a second identity (rule Approval).
//
// The approval repeats the order. So the record that takes effect states its
// whole effect, as every other record does.
type PendingOrder struct {
	Sequence  uint64    `json:"sequence"`
	Component string    `json:"component,omitzero"`
	Actor     string    `json:"actor"`
	Verified  bool      `json:"verified,omitzero"` // Actor is the principal
	Until     time.Time `json:"until"`
	Digest    string    `json:"digest"` // of the order without actor and reason
}

// order applies an order, unless it has to wait for its approval.
func (f *fold) order(o *journal.Order) Result {
	data := f.record.Event.Data
	if decision, _ := journal.DecisionOf(data); decision != nil {
		return f.dispatchOrder()
	}
	if d, ok := data.(*journal.Reject); ok {
		return f.rejectOrder(d)
	}
	switch {
	case o.Approves != 0:
		return f.approveOrder(o.Approves)
	case f.group.needsApproval(data):
		return f.holdOrder()
	}
	return f.dispatchOrder()
}

func (g *Group) needsApproval(data journal.Data) bool {
	a := g.Policy.Approvals
	if slices.Contains(a.Orders, data.Kind()) {
		return true
	}
	switch d := data.(type) {
	case *journal.Transfer:
		return d.Force && slices.Contains(a.Orders, policy.ForcedTransfer)
	case *journal.Policy:
		// Otherwise one person could switch the approvals off first.
		return len(a.Orders) > 0 && !a.Equal(d.Policy.Approvals)
	}
	return false
}

func (f *fold) holdOrder() Result {
	g, e := f.group, &f.record.Event
	if d, ok := e.Data.(*journal.Transfer); ok {
		if why := g.transferRejection(f.component, d.To, d.Force, f.view.time); why != "" {
			return f.result(Invalid, why)
		}
	}
	g.Pending = slices.DeleteFunc(g.Pending, func(p PendingOrder) bool { return !p.Until.After(f.view.time) })
	if len(g.Pending) >= maxPendingOrders {
		return f.result(Invalid, fmt.Sprintf("%d orders of the group are pending already", maxPendingOrders))
	}
	p := PendingOrder{
		Sequence:  f.record.Sequence,
		Component: e.Component,
		Until:     f.view.time.Add(g.Policy.Approvals.TimeLimit()),
		Digest:    orderDigest(e.Data),
	}
	p.Actor, p.Verified = orderSender(e)
	g.Pending = append(g.Pending, p)
	return f.result(PendingApproval, "needs the approval of a second identity until "+p.Until.Format(time.RFC3339))
}

func (f *fold) approveOrder(sequence uint64) Result {
	i, why := f.findPending(sequence)
	if why != "" {
		return f.result(Invalid, why)
	}
	p, e := f.group.Pending[i], &f.record.Event
	switch actor, verified := orderSender(e); {
	case actor == p.Actor:
		return f.result(Invalid, actor+" gave the order; a second identity must approve it")
	case verified != p.Verified:
		return f.result(Invalid, "only one of the two senders is verified, so they may be the same")
	case orderDigest(e.Data) != p.Digest:
		return f.result(Invalid, fmt.Sprintf("the approval differs from the order in record %d", sequence))
	}
	result := f.dispatchOrder()
	if result.Verdict != Invalid { // else it may be possible again in time
		f.group.Pending = slices.Delete(f.group.Pending, i, i+1)
	}
	return result
}

func (f *fold) rejectOrder(d *journal.Reject) Result {
	i, why := f.findPending(d.Sequence)
	if why != "" {
		return f.result(Invalid, why)
	}
	f.group.Pending = slices.Delete(f.group.Pending, i, i+1)
	return f.appliedWithoutVersion()
}

// findPending returns the index of a pending order with the subject of the
// current record, or the reason why there is none.
func (f *fold) findPending(sequence uint64) (index int, why string) {
	for i, p := range f.group.Pending {
		if p.Sequence != sequence || p.Component != f.record.Event.Component {
			continue
		}
		if !p.Until.After(f.view.time) {
			return 0, fmt.Sprintf("the order in record %d expired at %s", sequence, p.Until.Format(time.RFC3339))
		}
		return i, ""
	}
	return 0, fmt.Sprintf("record %d is not pending: it was answered, has expired, or needed no approval", sequence)
}

// orderSender returns the principal of an order, or else its claimed actor.
func orderSender(e *journal.Event) (name string, verified bool) {
	if name := e.Principal(); name != "" {
		return name, true
	}
	return journal.OrderOf(e.Data).Actor, false
}

func orderDigest(data journal.Data) string {
	sum := sha256.New()
	sum.Write([]byte(data.Kind()))
	writeJSON(sum, journal.WithOrder(data, journal.Order{}))
	return hex.EncodeToString(sum.Sum(nil))
}

// assumeApproval applies a pending order as if it had been approved, for a dry
// run.
func (v *View) assumeApproval(r *journal.Record) {
	f := v.newFold(r)
	f.dispatchOrder()
	f.finishRecord()
}
