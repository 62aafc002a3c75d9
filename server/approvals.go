package server

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"

	"github.com/go-json-experiment/json"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// getApprovals serves GET /v1/approvals. It lists the pending orders that the
// sender may read.
//
// A group can require two people for an operator's order, such as a transfer of
// leadership. The order is then stored, but stays pending until a second
// identity approves it, it is rejected, or it expires. It is identified by its
// sequence in the journal.
func (s *Server) getApprovals(w http.ResponseWriter, r *http.Request) error {
	query, err := parseQuery(r.URL.RawQuery, "group")
	if err != nil {
		return err
	}
	if err := s.awaitJournalEnd(r.Context()); err != nil {
		return err
	}

	control, id := s.opts.Access(), access.FromContext(r.Context())
	pending := slices.DeleteFunc(s.pendingOrders(query.Get("group")), func(p api.PendingOrder) bool {
		return !control.Allows(id, access.Read, p.Group, p.Component)
	})

	// The view has only a summary of each order. Its content is in the journal.
	sequences := make([]uint64, len(pending))
	for i := range pending {
		sequences[i] = pending[i].Sequence
	}
	records, err := s.readRecordsBySequence(r.Context(), sequences)
	if err != nil {
		return err
	}
	for i := range pending {
		p := &pending[i]
		record := records[p.Sequence]
		if record.Event.Data == nil {
			return fmt.Errorf("%w: record %d can't be read", journal.ErrHole, p.Sequence)
		}

		p.Kind, p.Event = record.Event.Data.Kind(), record.Raw
		isOwn := id != nil && id.Name == p.Actor
		p.MayApprove = !isOwn && control.Allows(id, rightForEvent(record.Event.Data), p.Group, p.Component)
		if p.MayApprove && id != nil {
			approval := new(api.ApprovalRequest).Event(p.Sequence, &record.Event, true)
			p.MayApprove = s.authorizeOrder(r.Context(), control.Rules, id, &approval) == nil
		}
		p.MayReject = control.Allows(id, access.Order, p.Group, p.Component)
	}

	writeJSON(w, http.StatusOK, &api.Approvals{Approvals: pending})
	return nil
}

// pendingOrders returns the unexpired orders of a group, or of all groups.
func (s *Server) pendingOrders(group string) (all []api.PendingOrder) {
	now := s.now()
	s.opts.Projector.Read(func(v *view.View) {
		for name, g := range v.Groups() {
			for _, p := range g.Pending {
				if (group == "" || group == name) && p.Until.After(now) {
					all = append(all, api.PendingOrder{
						Sequence:  p.Sequence,
						Group:     name,
						Component: p.Component,
						Actor:     p.Actor,
						ExpiresAt: p.Until,
					})
				}
			}
		}
	})
	slices.SortFunc(all, func(a, b api.PendingOrder) int { return cmp.Compare(a.Sequence, b.Sequence) })
	return all
}

// approvalHandler returns the handler for POST /v1/approvals/{sequence}/{verb},
// where verb is approve or reject. The answer is itself an order, so
// submitOrder authorizes and stores it like any other.
func (s *Server) approvalHandler(verb string) handlerFunc {
	return func(w http.ResponseWriter, r *http.Request) error {
		params, err := parseOrderParameters(r.URL.RawQuery)
		if err != nil {
			return err
		}
		body, err := readOrderBody(r)
		if err != nil {
			return err
		}
		var answer api.ApprovalRequest
		if err := json.Unmarshal(body, &answer, json.RejectUnknownMembers(true)); err != nil {
			return invalidBody("is not a JSON object with no more than the texts " +
				"actor, reason and id, and a signature")
		}

		order, err := s.orderInPath(r)
		if err != nil {
			return err
		}
		event := answer.Event(order.Sequence, &order.Event, verb == "approve")
		if err := fillOrderEnvelope(r.Context(), &event, answer.Signature, s.now()); err != nil {
			return err
		}
		batch := &eventBatch{events: []journal.Event{event}, size: len(order.Raw) + len(body)}
		return s.submitOrder(w, r, batch, params)
	}
}

// orderInPath returns the order with the sequence in the request's path. It
// returns the same 404 for a record that is not an order and for an order that
// the sender may not read, so that the response reveals nothing about it.
func (s *Server) orderInPath(r *http.Request) (*journal.Record, error) {
	record, err := s.readRecord(r)
	if err != nil {
		return nil, err
	}

	e := &record.Event
	// Only an operator's order can be answered, not journald's own decision.
	// WithOrder returns nil for the kinds of events that cannot be approved.
	decision, _ := journal.DecisionOf(e.Data)
	isAnswerable := record.Err == nil && decision == nil && journal.WithOrder(e.Data,
		journal.Order{}) != nil
	id := access.FromContext(r.Context())
	if !isAnswerable || !s.opts.Access().Allows(id, access.Read, e.Group, e.Component) {
		return nil, newProblem(http.StatusNotFound, "no-record",
			fmt.Sprintf("record %d is not an order that you may read", record.Sequence))
	}
	return record, nil
}
