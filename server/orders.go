package server

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/shortform"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
	"github.com/leadership-journal/journald/view"
)

// waitDone waits until the order is carried out. For a transfer, the targets
// must show the new leader. For all other orders, it is enough that they are
// applied.
const waitDone = "done"

// orderHandler returns the handler for POST …/{kind}, which accepts an
// operator's order.
//
// It first tries the order on a copy of the view. If the order would be
// refused, it returns 409 and stores nothing. Otherwise it stores the order and
// waits for its verdict. Because of a record in between, the order may still be
// refused, with the same response.
//
// The body may have an id. A second request with the same id has no second
// effect.
func (s *Server) orderHandler(kind string) func(http.ResponseWriter, *http.Request) error {
	return func(w http.ResponseWriter, r *http.Request) error {
		p, err := parseOrderParameters(r.URL.RawQuery)
		if err != nil {
			return err
		}
		in, err := readOrder(w, r, kind, s.now())
		if err != nil {
			return err
		}
		return s.giveOrder(w, r, in, p)
	}
}

func (s *Server) giveOrder(w http.ResponseWriter, r *http.Request, in *eventBatch, p orderParameters) error {
	extendWriteDeadline(w, p.timeout+appendTimeout+writeTimeout)
	if err := s.attestEvents(r.Context(), in.events); err != nil {
		return err
	}
	rehearsal, err := s.dryRun(r.Context(), &in.events[0])
	if err != nil {
		return err
	}
	if p.dryRun {
		writeJSON(w, http.StatusOK, rehearsal)
		return nil
	}
	stored, err := s.storeOrder(r.Context(), in, rehearsal, p)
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

// orderParameters are the query parameters of an order.
type orderParameters struct {
	dryRun  bool
	wait    string
	timeout time.Duration
}

func parseOrderParameters(raw string) (p orderParameters, err error) {
	query, err := parseQuery(raw, "dryRun", "wait", "timeout")
	if err != nil {
		return p, err
	}
	if p.timeout, err = parseTimeout(query); err != nil {
		return p, err
	}
	switch p.wait = query.Get("wait"); p.wait {
	case waitNone:
		p.wait = waitApplied
	case waitApplied, waitDone:
	default:
		return p, badQuery("wait", "is neither applied nor done")
	}
	p.dryRun, err = parseBool(query, "dryRun")
	return p, err
}

// readOrderBody reads the JSON object of a request.
func readOrderBody(w http.ResponseWriter, r *http.Request) ([]byte, error) {
	if form, err := bodyFormat(r.Header.Get("Content-Type")); err != nil {
		return nil, err
	} else if form != formatAuto {
		return nil, newProblem(http.StatusUnsupportedMediaType, "media-type", "an order is one JSON object; send it as application/json")
	}
	body, err := readBody(w, r)
	if len(bytes.TrimSpace(body)) == 0 {
		body = []byte("{}") // validation then names the missing members
	}
	return body, err
}

// orderBody is the request body of an order.
type orderBody struct {
	ID string `json:"id"`
	api.Signature
	Data jsontext.Value `json:",embed"`
}

// readOrder reads the body: the members of the event's data, and an optional
// id and signature.
func readOrder(w http.ResponseWriter, r *http.Request, kind string, now time.Time) (*eventBatch, error) {
	body, err := readOrderBody(w, r)
	if err != nil {
		return nil, err
	}
	var order orderBody
	if err := json.Unmarshal(body, &order); err != nil {
		return nil, invalidEvents(indexedError{-1, shortform.MemberError(err)})
	}
	if len(order.Data) == 0 {
		order.Data = jsontext.Value("{}")
	}
	data, err := journal.DecodeData(kind, order.Data, json.RejectUnknownMembers(true))
	if err != nil {
		return nil, invalidEvents(indexedError{-1, shortform.RenameFields(err)})
	}
	event := journal.Event{ID: order.ID, Group: r.PathValue("group"), Component: r.PathValue("component"), Data: data}
	if err := completeOrder(r.Context(), &event, order.Signature, now); err != nil {
		return nil, err
	}
	return &eventBatch{events: []journal.Event{event}, size: len(body)}, nil
}

// completeOrder adds the sender and the envelope to an order, and validates it.
func completeOrder(ctx context.Context, e *journal.Event, signed api.Signature, now time.Time) (err error) {
	if until := endOfOrder(e.Data); !until.IsZero() && !until.After(now) {
		return invalidEvents(indexedError{-1, &journal.FieldError{
			Field: "until", Problem: fmt.Sprintf("has passed already: it is %s", now.UTC().Format(time.RFC3339))}})
	}
	if id := access.FromContext(ctx); id != nil {
		e.SetActor(id.Name)
	}
	// Validation reports a missing actor.
	e.Source, e.Time = cmp.Or(journal.SourceOf(e.Data), "operator/unnamed"), now.UTC()
	if signed.AuthorKey != "" || signed.AuthorSig != "" {
		e.Time = signed.Time.UTC()
		err = errors.Join(
			e.SetAttribute(seal.AuthorKeyAttribute, signed.AuthorKey),
			e.SetAttribute(seal.AuthorSignatureAttribute, signed.AuthorSig))
	} else if !signed.Time.IsZero() {
		err = &journal.FieldError{Field: "time", Problem: "is only for a signed order"}
	}
	return cmp.Or(err, shortform.SetDefaults(e), shortform.RenameFields(e.Validate()))
}

func endOfOrder(data journal.Data) time.Time {
	switch d := data.(type) {
	case *journal.Exclude:
		return d.Until
	case *journal.Pause:
		return d.Until
	}
	return time.Time{}
}

// dryRun returns the effect that an order would have, after all records that
// were acknowledged before the request.
func (s *Server) dryRun(ctx context.Context, e *journal.Event) (*api.DryRun, error) {
	if err := s.awaitJournalEnd(ctx); err != nil {
		return nil, err
	}
	var asOf uint64
	var rehearsed *view.DryRun
	var err error
	s.opts.Projector.ReadLive(func(v *view.View, now time.Time, live view.Liveness) {
		if err = checkSubject(v, e); err == nil {
			asOf = v.Sequence()
			rehearsed, err = v.DryRun(e, now, live)
		}
	})
	if err != nil {
		return nil, err
	}
	r := &api.DryRun{
		Kind:            e.Data.Kind(),
		Group:           e.Group,
		Component:       e.Component,
		Actor:           journal.OrderOf(e.Data).Actor,
		AsOf:            asOf,
		Verdict:         rehearsed.Verdict,
		Refusal:         api.Refusal{Reason: rehearsed.Reason},
		Decisions:       []api.Decision{},
		PossibleLeaders: rehearsed.Prospects,
	}
	for i := range rehearsed.Decided {
		r.Decisions = append(r.Decisions, decisionsOf(&rehearsed.Decided[i], rehearsed.Prospects)...)
	}
	s.advise(e, r)
	return r, nil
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
	r := newProblem(http.StatusServiceUnavailable, "unavailable", "the journal can't be read to its end; nothing was stored; try again")
	r.cause, r.retryAfter = err, time.Second
	return r
}

// checkSubject returns an error if the group, or the component of a transfer,
// is unknown. It is most likely a typing error.
func checkSubject(v *view.View, e *journal.Event) error {
	g := v.Group(e.Group)
	if g == nil {
		return groupNotFound(v, e.Group)
	}
	if e.Component != "" && g.Components[e.Component] == nil {
		return componentNotFound(g, e.Component)
	}
	return nil
}

// decisionsOf converts the records that the projector would write for the API.
func decisionsOf(p *view.Proposal, prospects []view.Outcome) (all []api.Decision) {
	holder := ""
	for _, one := range prospects {
		if one.Component == p.Component {
			holder = one.Holder
		}
	}
	for _, data := range p.Data {
		d := api.Decision{Kind: data.Kind(), Component: p.Component}
		switch e := data.(type) {
		case *journal.Yield:
			d.Candidate = holder
			d.To = e.To
			d.Reason = e.Reason
		case *journal.Hold:
			d.Candidate, d.Reason = holder, e.Reason
		case *journal.Grant:
			d.Candidate = e.Candidate
		case *journal.Revoke:
			d.Candidate, d.Reason = e.Candidate, e.Reason
		case *journal.Alert:
			d.Name, d.Reason = e.Name, e.Reason
		case *journal.Clear:
			d.Name, d.Reason = e.Name, e.Reason
		case *journal.Include:
			d.Candidate, d.Reason = e.Candidate, e.Reason
		case *journal.Resume:
			d.Reason = e.Reason
		case *journal.Stale:
			d.Candidate = e.Candidate
		}
		all = append(all, d)
	}
	return all
}

// storeOrder stores an order, and waits until it is carried out.
func (s *Server) storeOrder(ctx context.Context, in *eventBatch, rehearsal *api.DryRun, p orderParameters) (*api.Order, error) {
	if e := &in.events[0]; rehearsal.Verdict == view.Invalid && journal.OrderOf(e.Data).Approves != 0 {
		refusal := orderRefused("not approved: ", rehearsal)
		refusal.order = refusedEvent(e)
		return nil, refusal
	}
	if rehearsal.Verdict == view.Invalid {
		return nil, orderRefused("nothing was stored: ", rehearsal)
	}
	acks, err := s.appendEvents(ctx, in)
	if err != nil {
		return nil, err
	}
	if err := s.checkDuplicate(ctx, &in.events[0], &acks[0]); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, p.timeout)
	defer cancel()
	ctx, stop := mergeContexts(ctx, s.streamsCtx)
	defer stop()
	if err := s.awaitApplied(ctx, acks); err != nil {
		return nil, waitError(err, acks, "the order is stored, but it was not applied within "+p.timeout.String(),
			"the order is stored, but this instance stops; ask another one for its effect")
	}
	if acks[0].Verdict == view.Invalid {
		rehearsal.Refusal = api.Refusal{Reason: acks[0].Reason, Remedy: api.RemedyDryRun}
		r := orderRefused("record "+strconv.FormatUint(acks[0].Sequence, 10)+" has no effect: ", rehearsal)
		r.Events = acks
		return nil, r
	}
	order := &api.Order{Kind: rehearsal.Kind, Group: rehearsal.Group, Component: rehearsal.Component, Actor: rehearsal.Actor, Ack: acks[0]}
	if _, transfers := in.events[0].Data.(*journal.Transfer); transfers && order.Verdict != view.PendingApproval {
		return order, s.awaitTransfer(ctx, in, rehearsal, p, order)
	}
	s.opts.Projector.Read(func(v *view.View) { order.AsOf = v.Sequence() })
	return order, nil
}

// orderRefused returns the error for an order that has no effect, with the
// advice for the operator.
func orderRefused(outcome string, rehearsal *api.DryRun) *problemError {
	detail := outcome + rehearsal.Reason
	for _, words := range []string{remedyText(rehearsal), rehearsal.Advice} {
		if words != "" {
			detail += "; " + words
		}
	}
	r := newProblem(http.StatusConflict, "refused", detail)
	r.Refusal = &rehearsal.Refusal
	return r
}

// checkDuplicate returns an error if another order has recently used the same
// id. The new order was not stored then.
func (s *Server) checkDuplicate(ctx context.Context, e *journal.Event, ack *api.Ack) error {
	if !ack.Duplicate {
		return nil
	}
	records, err := s.opts.Log.Read(ctx, ack.Sequence, 1)
	if err != nil {
		return err
	}
	if len(records) == 1 && sameEvent(&records[0].Event, e) {
		return nil
	}
	return newProblem(http.StatusConflict, "id-reused", fmt.Sprintf("nothing was stored: %s has used the id %q for record %d, which says "+
		"something else; leave the id out, or take a new one", e.Source, e.ID, ack.Sequence))
}

func sameEvent(a, b *journal.Event) bool {
	if a.Data == nil || a.Group != b.Group || a.Component != b.Component || a.Data.Kind() != b.Data.Kind() {
		return false
	}
	one, errOne := json.Marshal(a.Data, json.Deterministic(true))
	other, errOther := json.Marshal(b.Data, json.Deterministic(true))
	return errOne == nil && errOther == nil && bytes.Equal(one, other)
}
