package server

import (
	"fmt"
	"net/http"
	"time"

	"encoding/json/v2"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/service"
	"github.com/leadership-journal/journald/journal"
)

// getApprovals serves GET /v1/approvals. It lists the pending orders that the
// sender may read.
func (s *Server) getApprovals(w http.ResponseWriter, r *http.Request) error {
	query, err := parseQuery(r.URL.RawQuery, "group")
	if err != nil {
		return err
	}
	pending, err := s.service.Approvals(r.Context(), query.Get("group"))
	if err != nil {
		return err
	}
	writeJSON(w, http.StatusOK, &api.Approvals{Approvals: pending})
	return nil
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

		order, err := s.orderInPath(r, verb)
		if err != nil {
			return err
		}
		event := answer.Event(order.Sequence, &order.Event, verb == "approve")
		if err := fillOrderEnvelope(r.Context(), &event, answer.Signature, time.Now()); err != nil {
			return err
		}
		batch := &service.Batch{Events: []journal.Event{event}, Size: len(order.Raw) + len(body)}
		return s.submitOrder(w, r, batch, params)
	}
}

// orderInPath returns the order with the sequence in the request's path. It
// returns the same 404 for a record that is not an order and for an order that
// the sender may not read, so that the response reveals nothing about it.
func (s *Server) orderInPath(r *http.Request, verb string) (*journal.Record, error) {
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
	switch e.Data.(type) {
	case *journal.Transfer, *journal.Yield: // what journald has ordered in an operator's name can be withdrawn too
		isAnswerable = isAnswerable || (record.Err == nil && verb == "reject")
	}
	id := access.FromContext(r.Context())
	if !isAnswerable || !s.opts.Access().Allows(id, access.Read, e.Group, e.Component) {
		return nil, api.NewError(http.StatusNotFound, "no-record",
			fmt.Sprintf("record %d is not an order that you may read", record.Sequence))
	}
	return record, nil
}
