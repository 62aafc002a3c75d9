package server

import (
	"context"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// waitOrderDone waits until the order is carried out. For a transfer, the
// targets must show the new leader. For all other orders, it is enough that
// they are applied.
const waitOrderDone = "done"

// orderHandler returns the handler for POST …/{kind}, which accepts an order.
// An order is an operator's command, such as a transfer of leadership or a
// pause of elections, and is stored as an event in the journal.
//
// The journal is append-only, so the order is first tried on a copy of the
// view. If it would be refused, the response is 409 and nothing is stored.
// Otherwise the handler stores it and waits until it is applied. Another record
// may arrive between the dry run and the append, so a stored order can still be
// refused, also with 409.
//
// If the body has an id, the request is idempotent.
func (s *Server) orderHandler(kind string) handlerFunc {
	return func(w http.ResponseWriter, r *http.Request) error {
		params, err := parseOrderParameters(r.URL.RawQuery)
		if err != nil {
			return err
		}
		batch, err := readOrder(r, kind, s.now())
		if err != nil {
			return err
		}
		return s.submitOrder(w, r, batch, params)
	}
}

// submitOrder authorizes, tries and stores the single order in batch, and
// writes the response: 200 for a dry run, 202 if the order needs a second
// identity's approval, and otherwise 201.
func (s *Server) submitOrder(
	w http.ResponseWriter, r *http.Request, batch *eventBatch, params orderParameters,
) error {
	extendWriteDeadline(w, params.timeout+appendTimeout+writeTimeout)
	if err := s.authorizeAndStampEvents(r.Context(), batch.events); err != nil {
		return err
	}

	preview, err := s.dryRun(r.Context(), &batch.events[0])
	if err != nil {
		return err
	}
	if params.dryRun {
		writeJSON(w, http.StatusOK, preview)
		return nil
	}

	stored, err := s.storeOrder(r.Context(), batch, preview, params)
	if err != nil {
		return err
	}
	status := http.StatusCreated
	if stored.Verdict == view.PendingApproval {
		status = http.StatusAccepted
	}
	writeJSON(w, status, stored)
	return nil
}

// dryRun returns the effect that an order would have, after all records that
// were acknowledged before the request.
func (s *Server) dryRun(ctx context.Context, e *journal.Event) (*api.DryRun, error) {
	if err := s.awaitJournalEnd(ctx); err != nil {
		return nil, err
	}

	part := partOf(ctx)
	var asOf uint64
	var result *view.DryRun
	var err error
	s.opts.Projector.ReadLive(func(v *view.View, now time.Time, live view.Liveness) {
		// An unknown name is most likely a typing error.
		if _, notFound := part.find(v, e.Group, e.Component); notFound != nil {
			err = notFound
			return
		}
		asOf = v.Sequence()
		result, err = v.DryRun(e, now, live)
	})
	if err != nil {
		return nil, err
	}
	result.Decided = slices.DeleteFunc(result.Decided, func(p view.Proposal) bool { return !part.has(e.Group, p.Component) })
	result.Prospects = slices.DeleteFunc(result.Prospects, func(o view.Outcome) bool { return !part.has(e.Group, o.Component) })

	preview := &api.DryRun{
		Kind:            e.Data.Kind(),
		Group:           e.Group,
		Component:       e.Component,
		Actor:           journal.AsOrder(e.Data).Actor,
		AsOf:            asOf,
		Verdict:         result.Verdict,
		Refusal:         api.Refusal{Reason: result.Reason},
		Decisions:       []api.Decision{},
		PossibleLeaders: result.Prospects,
	}
	for i := range result.Decided {
		preview.Decisions = append(preview.Decisions,
			decisionsOf(&result.Decided[i], result.Prospects)...)
	}
	s.refuseMistakesAndAdvise(e, preview)
	return preview, nil
}

// awaitJournalEnd waits until the view has all records that are stored now.
func (s *Server) awaitJournalEnd(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, appendTimeout)
	defer cancel()
	last, err := s.opts.Log.Last(ctx)
	if err == nil {
		err = s.opts.Projector.Wait(ctx, last)
	}
	if err == nil {
		return nil
	}
	problem := newProblem(http.StatusServiceUnavailable, "unavailable",
		"the journal can't be read to its end; nothing was stored; try again")
	problem.cause, problem.retryAfter = err, time.Second
	return problem
}

// decisionsOf converts the records that the projector would write into their
// API form. A yield or a hold does not name the current leader, so that is
// taken from outcomes, the dry run's result for each component.
func decisionsOf(p *view.Proposal, outcomes []view.Outcome) (decisions []api.Decision) {
	holder := ""
	for _, outcome := range outcomes {
		if outcome.Component == p.Component {
			holder = outcome.Holder
		}
	}

	for _, data := range p.Data {
		d := api.Decision{Kind: data.Kind(), Component: p.Component}
		switch e := data.(type) {
		case *journal.Yield:
			d.Candidate = holder
			d.Successor = e.To
			d.Reason = e.Reason
		case *journal.Hold:
			d.Candidate, d.Reason = holder, e.Reason
		case *journal.Grant:
			d.Candidate = e.Candidate
		case *journal.Revoke:
			d.Candidate, d.Reason = e.Candidate, e.Reason
		case *journal.Alert:
			d.AlertName, d.Reason = e.Name, e.Reason
		case *journal.Clear:
			d.AlertName, d.Reason = e.Name, e.Reason
		case *journal.Include:
			d.Candidate, d.Reason = e.Candidate, e.Reason
		case *journal.Resume:
			d.Reason = e.Reason
		case *journal.Stale:
			d.Candidate = e.Candidate
		}
		decisions = append(decisions, d)
	}
	return decisions
}

// storeOrder stores an order unless its dry run, preview, was refused. It then
// waits for the effect that params asks for.
func (s *Server) storeOrder(
	ctx context.Context, batch *eventBatch, preview *api.DryRun, params orderParameters,
) (*api.Order, error) {
	event := &batch.events[0]
	if preview.Verdict == view.Invalid && journal.AsOrder(event.Data).Approves != 0 {
		// A failed approval is recorded for auditing; see auditRefusal.
		refusal := orderRefused("not approved: ", preview)
		refusal.refusedOrder = newRefusedOrder(event)
		return nil, refusal
	}
	if preview.Verdict == view.Invalid {
		return nil, orderRefused("nothing was stored: ", preview)
	}

	acks, err := s.appendEvents(ctx, batch)
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, params.timeout)
	defer cancel()
	ctx, stop := mergeContexts(ctx, s.streamsCtx)
	defer stop()
	if err := s.awaitApplied(ctx, acks); err != nil {
		return nil, waitError(err, acks,
			"the order is stored, but it was not applied within "+params.timeout.String(),
			"the order is stored, but this instance is stopping; ask another one for its effect")
	}
	if acks[0].Verdict == view.Invalid {
		// The state has changed since the dry run.
		preview.Refusal = api.Refusal{Reason: acks[0].Reason, Remedy: api.RemedyDryRun}
		problem := orderRefused("record "+strconv.FormatUint(acks[0].Sequence, 10)+" has no effect: ",
			preview)
		problem.Events = acks
		return nil, problem
	}

	order := &api.Order{
		Kind:      preview.Kind,
		Group:     preview.Group,
		Component: preview.Component,
		Actor:     preview.Actor,
		Ack:       acks[0],
	}
	_, isTransfer := event.Data.(*journal.Transfer)
	if isTransfer && order.Verdict != view.PendingApproval {
		return order, s.awaitTransfer(ctx, batch, preview, params, order)
	}
	s.opts.Projector.Read(func(v *view.View) { order.AsOf = v.Sequence() })
	return order, nil
}

// orderRefused returns the error for an order that has no effect, with the
// advice for the operator.
func orderRefused(outcome string, preview *api.DryRun) *problemError {
	detail := outcome + preview.Reason
	for _, hint := range []string{describeOrderRemedy(preview), preview.Advice} {
		if hint != "" {
			detail += "; " + hint
		}
	}
	problem := newProblem(http.StatusConflict, "refused", detail)
	problem.Refusal = &preview.Refusal
	return problem
}
