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

// getApprovals serves GET /v1/approvals: the pending orders that the sender may
// read.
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
	sequences := make([]uint64, len(pending))
	for i := range pending {
		sequences[i] = pending[i].Sequence
	}
	records, err := s.readMany(r.Context(), sequences)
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
						Sequence: p.Sequence, Group: name, Component: p.Component, Actor: p.Actor, Until: p.Until,
					})
				}
			}
		}
	})
	slices.SortFunc(all, func(a, b api.PendingOrder) int { return cmp.Compare(a.Sequence, b.Sequence) })
	return all
}

// answerHandler returns the handler for POST /v1/approvals/{sequence}/{verb}.
// The verb is approve or reject. The answer is an order like any other.
func (s *Server) answerHandler(verb string) func(http.ResponseWriter, *http.Request) error {
	return func(w http.ResponseWriter, r *http.Request) error {
		p, err := parseOrderParameters(r.URL.RawQuery)
		if err != nil {
			return err
		}
		body, err := readOrderBody(w, r)
		if err != nil {
			return err
		}
		var answer api.Answer
		if err := json.Unmarshal(body, &answer, json.RejectUnknownMembers(true)); err != nil {
			return invalidEvents(indexedError{-1, &journal.FieldError{
				Field: "body", Problem: "is not a JSON object with no more than the texts actor, reason and id, and a signature",
			}})
		}
		order, err := s.orderInPath(r)
		if err != nil {
			return err
		}
		event := answer.Event(order.Sequence, &order.Event, verb == "approve")
		if err := completeOrder(r.Context(), &event, answer.Signature, s.now()); err != nil {
			return err
		}
		return s.giveOrder(w, r, &eventBatch{events: []journal.Event{event}, size: len(order.Raw) + len(body)}, p)
	}
}

// orderInPath returns the record of an order. To a sender that may not read it,
// it looks like any other record.
func (s *Server) orderInPath(r *http.Request) (*journal.Record, error) {
	record, err := s.readRecord(r)
	if err != nil {
		return nil, err
	}
	e := &record.Event
	decision, _ := journal.DecisionOf(e.Data)
	isAnswerable := record.Err == nil && decision == nil && journal.WithOrder(e.Data, journal.Order{}) != nil
	if !isAnswerable || !s.opts.Access().Allows(access.FromContext(r.Context()), access.Read, e.Group, e.Component) {
		return nil, newProblem(http.StatusNotFound, "no-record", fmt.Sprintf("record %d is no order that you may read", record.Sequence))
	}
	return record, nil
}
