package api

import (
	"cmp"
	"time"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/leadership-journal/journald/journal"
)

// Identity describes the sender of a request.
type Identity struct {
	// Authentication is false if the configuration has no identities.
	Authentication bool     `json:"authentication"`
	Name           string   `json:"name,omitzero"`     // missing: no credentials
	Aliases        []string `json:"aliases,omitempty"` // further names for rules
	Session        bool     `json:"session,omitzero"`  // signed in by a cookie
	SignIn         string   `json:"signIn,omitzero"`   // path at which browsers sign in
	Rights         []string `json:"rights"`            // for the group and component of the query
}

// Approvals has the pending orders, the oldest first.
type Approvals struct {
	Approvals []PendingOrder `json:"approvals"`
}

// PendingOrder is an order that waits for a second identity.
type PendingOrder struct {
	Sequence   uint64         `json:"sequence"`
	Kind       string         `json:"kind"`
	Group      string         `json:"group"`
	Component  string         `json:"component,omitzero"`
	Actor      string         `json:"actor"`
	Until      time.Time      `json:"until"`
	Event      jsontext.Value `json:"event"`
	MayApprove bool           `json:"mayApprove"` // for the sender of the request
	MayReject  bool           `json:"mayReject"`
}

// Signature has the members of a signed order in a request.
type Signature struct {
	Time      time.Time `json:"time,omitzero"` // of the signed event
	AuthorKey string    `json:"authorkey,omitzero"`
	AuthorSig string    `json:"authorsig,omitzero"`
}

// Answer is the request to approve or reject a pending order.
type Answer struct {
	ID     string `json:"id,omitzero"`
	Actor  string `json:"actor,omitzero"`
	Reason string `json:"reason,omitzero"`
	Signature
}

// Event returns the approval or the rejection of the order in a record. An
// approval without a reason has that of the order.
func (a *Answer) Event(sequence uint64, order *journal.Event, approves bool) journal.Event {
	o := journal.Order{Actor: a.Actor, Reason: cmp.Or(a.Reason, "rejected")}
	var data journal.Data = &journal.Reject{Sequence: sequence, Order: o}
	if approves {
		o.Reason, o.Approves = cmp.Or(a.Reason, journal.OrderOf(order.Data).Reason), sequence
		data = journal.WithOrder(order.Data, o)
	}
	return journal.Event{ID: a.ID, Source: journal.SourceOf(data), Group: order.Group, Component: order.Component, Data: data}
}
