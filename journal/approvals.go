package journal

// Reject declines an operator's order that is waiting for approval or for its time, so that it
// never takes effect, or withdraws a transfer that is under way in an external election.
// It must name the same group and component as the order.
type Reject struct {
	Sequence uint64 `json:"sequence"` // the record that contains the order
	Order
	*Decision // set if the projector gives up a [Schedule], or a [Transfer] that has expired
	unknownMembers
}

// Refusal records that journald refused to accept an order from its sender. It
// is part of the audit trail, and changes no state.
type Refusal struct {
	Order  string `json:"order"` // kind of the order
	Actor  string `json:"actor"`
	Reason string `json:"reason"`
	unknownMembers
}

// OrderOf returns the part that all orders have, or nil for other data.
func OrderOf(data Data) *Order {
	if o, ok := data.(interface{ embeddedOrder() *Order }); ok {
		return o.embeddedOrder()
	}
	return nil
}

// AsOrder is like [OrderOf], and also returns a copy of those members for an
// operator's withdraw.
func AsOrder(data Data) *Order {
	if d, ok := data.(*Withdraw); ok && (d.Actor != "" || d.Session == "" || d.Approves != 0) {
		return &Order{Actor: d.Actor, Reason: d.Reason, Approves: d.Approves}
	}
	return OrderOf(data)
}

// WithOrder returns a shallow copy of an order with its [Order] part replaced,
// or nil if data is not of a kind that can be approved.
//
// A second operator approves a pending order by repeating it:
//
//	WithOrder(pending, Order{Actor: "bob", Reason: "agreed", Approves: 17})
func WithOrder(data Data, o Order) Data {
	switch d := data.(type) {
	case *Transfer:
		data = new(*d)
	case *Schedule:
		data = new(*d)
	case *Exclude:
		data = new(*d)
	case *Include:
		data = new(*d)
	case *Pause:
		data = new(*d)
	case *Resume:
		data = new(*d)
	case *Mute:
		data = new(*d)
	case *Unmute:
		data = new(*d)
	case *Policy:
		data = new(*d)
	case *Withdraw:
		if AsOrder(d) == nil {
			return nil
		}
		d = new(*d)
		d.Actor, d.Reason, d.Approves = o.Actor, o.Reason, o.Approves
		return d
	default:
		return nil
	}

	*OrderOf(data) = o
	return data
}
