package journal

// Reject ends a pending order without effect. It has the order's subject.
type Reject struct {
	Sequence uint64 `json:"sequence"` // of the pending order
	Order
	unknownMembers
}

// Refusal is the trace of an order that journald did not accept from its
// sender. It changes nothing.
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

// WithOrder returns a shallow copy of an order with another [Order] part. This
// is how an approval is made. It returns nil for data that can't be approved.
func WithOrder(data Data, o Order) Data {
	switch d := data.(type) {
	case *Transfer:
		data = new(*d)
	case *Exclude:
		data = new(*d)
	case *Include:
		data = new(*d)
	case *Pause:
		data = new(*d)
	case *Resume:
		data = new(*d)
	case *Policy:
		data = new(*d)
	default:
		return nil
	}
	*OrderOf(data) = o
	return data
}
