package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/api/rejoin"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// Values of the query parameter wait, which selects when an append is answered.
const (
	waitNone      = ""          // respond once the events are on disk
	waitApplied   = "applied"   // also wait until the view has applied them
	waitPublished = "published" // also wait until the targets show the leader
)

const (
	defaultWaitTimeout = 10 * time.Second
	maxWaitTimeout     = 5 * time.Minute
)

// appendTimeout is the maximum time to wait while the journal is unreachable. A
// NATS cluster can elect a new leader in this time.
const appendTimeout = 10 * time.Second

// postEvents serves POST /v1/events. It stores all events or none. When it
// responds, the events are on disk.
//
// Being stored does not mean that an event takes effect: the view applies it
// later, and may find it stale. A client that needs this verdict asks for it
// with ?wait=, or with ?require=applied, which turns any other verdict into an
// error. The events stay stored even if the wait fails.
func (s *Server) postEvents(w http.ResponseWriter, r *http.Request) error {
	params, err := parseAppendParameters(r.URL.RawQuery)
	if err != nil {
		return err
	}
	batch, err := readEvents(r, s.now())
	if err != nil {
		return err
	}
	if len(batch.events) == 0 {
		writeJSON(w, http.StatusCreated, []api.Ack{})
		return nil
	}

	if err := s.authorizeAndStampEvents(r.Context(), batch.events); err != nil {
		return err
	}
	if err := s.checkOrdersHaveAnEffect(batch.events); err != nil {
		return err
	}
	acks, err := s.appendEvents(r.Context(), batch)
	if err != nil {
		return err
	}

	if params.waitMode != waitNone {
		extendWriteDeadline(w, params.timeout+writeTimeout)
		if err := s.awaitEffect(r.Context(), params.waitMode, params.timeout, batch.events, acks); err != nil {
			return err
		}
	}
	if params.requireApplied {
		if err := notAppliedError(batch.events, acks); err != nil {
			return err
		}
	}

	if batch.isList {
		writeJSON(w, http.StatusCreated, acks)
	} else {
		writeJSON(w, http.StatusCreated, &acks[0])
	}
	return nil
}

// appendParameters are the query parameters of POST /v1/events.
type appendParameters struct {
	waitMode       string
	timeout        time.Duration
	requireApplied bool // fail if an event has no effect
}

func parseAppendParameters(raw string) (params appendParameters, err error) {
	if raw == "" {
		return params, nil
	}
	query, err := parseQuery(raw, "wait", "timeout", "require")
	if err != nil {
		return params, err
	}

	params.waitMode = query.Get("wait")
	if params.waitMode != waitNone && params.waitMode != waitApplied && params.waitMode != waitPublished {
		return params, badQuery("wait", "is neither applied nor published")
	}
	if query.Has("require") {
		if query.Get("require") != waitApplied {
			return params, badQuery("require", "is not applied, the only value that can be required")
		}
		params.requireApplied = true
		params.waitMode = cmp.Or(params.waitMode, waitApplied)
	}

	params.timeout, err = parseTimeout(query)
	return params, err
}

// notAppliedError returns a 409 for the first event that had no effect, or nil
// if all were applied.
func notAppliedError(events []journal.Event, acks []api.Ack) error {
	for i := range acks {
		if acks[i].Verdict == view.Applied {
			continue
		}

		e := &events[i]
		subject := strings.TrimSuffix(e.Group+"/"+e.Component, "/")
		detail := fmt.Sprintf("the %s of %s is stored, but was not applied: %s", e.Data.Kind(),
			subject, acks[i].Verdict)
		if acks[i].Reason != "" {
			detail += ": " + acks[i].Reason
		}
		problem := newProblem(http.StatusConflict, "not-applied", detail)
		problem.Events = acks
		return problem
	}
	return nil
}

// appendEvents stores a batch if it is within the sender's rate limits, the
// free space of the journal, and the limit on new groups. The caller must have
// authorized it with authorizeAndStampEvents.
func (s *Server) appendEvents(ctx context.Context, batch *eventBatch) ([]api.Ack, error) {
	if err := s.admitEvents(ctx, batch.events); err != nil {
		return nil, err
	}
	if err := s.sizeSampler.admit(ctx, batch); err != nil {
		return nil, err
	}
	if err := s.groupLimiter.admit(senderName(ctx), batch.events, s.now()); err != nil {
		return nil, err
	}
	for i := range batch.events {
		if err := s.awaitApprovalSettings(ctx, &batch.events[i]); err != nil {
			return nil, err
		}
	}

	stored, err := s.storeEvents(ctx, batch.events)
	if err != nil {
		return nil, err
	}
	acks := make([]api.Ack, len(stored))
	for i, a := range stored {
		acks[i] = api.Ack{Sequence: a.Sequence, ID: batch.events[i].ID, Duplicate: a.Duplicate}
	}
	return acks, nil
}

// appendOutage is a period in which the journal can't store events. It begins
// when an append times out. It ends when an append succeeds. It also ends when
// the view has a new record, because this shows that another instance can store
// events.
type appendOutage struct {
	since               time.Time
	viewSequenceAtStart uint64 // newest record in the view when the outage began
}

// currentAppendOutage returns the current outage, or nil.
func (s *Server) currentAppendOutage() *appendOutage {
	outage := s.appendOutage.Load()
	if outage != nil && s.opts.Projector.Status().Applied <= outage.viewSequenceAtStart {
		return outage
	}
	return nil
}

// storeEvents appends events to the journal. It also detects the beginning and
// the end of an outage.
func (s *Server) storeEvents(ctx context.Context, events []journal.Event) ([]journal.Ack, error) {
	start := s.now()
	ctx, cancel := context.WithTimeout(ctx, s.appendTimeout)
	defer cancel()

	s.awaitFirstTakeover(ctx, events)
	stored, err := rejoin.Append(ctx, s.opts.Log, events, func(_ *journal.Event, read func(*view.View)) error {
		return s.readRecentView(ctx, read)
	})
	switch {
	case err == nil:
		s.appendOutage.Store(nil)
		s.opts.Metrics.observeAppend(s.now().Sub(start))
	case errors.Is(ctx.Err(), context.DeadlineExceeded) && s.currentAppendOutage() == nil:
		s.appendOutage.Store(&appendOutage{since: start, viewSequenceAtStart: s.opts.Projector.Status().Applied})
	}
	return stored, err
}

// firstTakeoverWait limits the wait in awaitFirstTakeover.
const firstTakeoverWait = 2 * time.Second

// awaitFirstTakeover holds a join back until a new journal states its rules. Before that the
// candidate would count as one from before an upgrade, and keep its group from batches (rule Batches).
func (s *Server) awaitFirstTakeover(ctx context.Context, events []journal.Event) {
	isJoin := func(e journal.Event) bool { return e.Data.Kind() == "join" }
	if !slices.ContainsFunc(events, isJoin) || s.opts.Projector.Status().Epoch != 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, firstTakeoverWait)
	defer cancel()
	for status := s.opts.Projector.Status(); status.Epoch == 0; status = s.opts.Projector.Status() {
		if s.opts.Projector.Wait(ctx, status.Applied+1) != nil {
			return // no instance acts, and the join is stored all the same
		}
	}
}

// readRecentView calls read with a view that lacks at most the last seconds.
func (s *Server) readRecentView(ctx context.Context, read func(*view.View)) error {
	if !s.sizeSampler.isCurrent(s.opts.Projector.Status()) {
		last, err := s.opts.Log.Last(ctx)
		if err == nil {
			err = s.opts.Projector.Wait(ctx, last)
		}
		if err != nil {
			return err
		}
	}
	s.opts.Projector.Read(read)
	return nil
}
