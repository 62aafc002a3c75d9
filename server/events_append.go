package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// Values of the parameter wait.
const (
	waitNone      = ""
	waitApplied   = "applied"
	waitPublished = "published"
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
func (s *Server) postEvents(w http.ResponseWriter, r *http.Request) error {
	p, err := parseAppendParameters(r.URL.RawQuery)
	if err != nil {
		return err
	}
	in, err := readEvents(w, r, s.now())
	if err != nil {
		return err
	}
	if len(in.events) == 0 {
		writeJSON(w, http.StatusCreated, []api.Ack{})
		return nil
	}
	if err := s.attestEvents(r.Context(), in.events); err != nil {
		return err
	}
	acks, err := s.appendEvents(r.Context(), in)
	if err != nil {
		return err
	}
	if p.wait != waitNone {
		extendWriteDeadline(w, p.timeout+writeTimeout)
		if err := s.awaitEffect(r.Context(), p.wait, p.timeout, in.events, acks); err != nil {
			return err
		}
	}
	if p.requireApplied {
		if err := notAppliedError(in.events, acks); err != nil {
			return err
		}
	}
	if in.isList {
		writeJSON(w, http.StatusCreated, acks)
	} else {
		writeJSON(w, http.StatusCreated, &acks[0])
	}
	return nil
}

// appendParameters are the query parameters of POST /v1/events.
type appendParameters struct {
	wait           string
	timeout        time.Duration
	requireApplied bool // set by require=applied: if an event has no effect, the response is an error
}

func parseAppendParameters(raw string) (p appendParameters, err error) {
	if raw == "" {
		return p, nil
	}
	query, err := parseQuery(raw, "wait", "timeout", "require")
	if err != nil {
		return p, err
	}
	if p.wait = query.Get("wait"); p.wait != waitNone && p.wait != waitApplied && p.wait != waitPublished {
		return p, badQuery("wait", "is neither applied nor published")
	}
	if query.Has("require") {
		if p.requireApplied = query.Get("require") == waitApplied; !p.requireApplied {
			return p, badQuery("require", "is not applied, the only value that can be required")
		}
		p.wait = cmp.Or(p.wait, waitApplied)
	}
	p.timeout, err = parseTimeout(query)
	return p, err
}

// notAppliedError returns the error for events that are stored, if one of them
// had no effect. Otherwise it returns nil.
func notAppliedError(events []journal.Event, acks []api.Ack) error {
	for i := range acks {
		if acks[i].Verdict == view.Applied {
			continue
		}
		e := &events[i]
		about := strings.TrimSuffix(e.Group+"/"+e.Component, "/")
		detail := fmt.Sprintf("the %s of %s is stored, but was not applied: %s", e.Data.Kind(), about, acks[i].Verdict)
		if acks[i].Reason != "" {
			detail += ": " + acks[i].Reason
		}
		r := newProblem(http.StatusConflict, "not-applied", detail)
		r.Events = acks
		return r
	}
	return nil
}

// appendEvents stores events that attestEvents has accepted.
func (s *Server) appendEvents(ctx context.Context, in *eventBatch) ([]api.Ack, error) {
	if err := s.admitEvents(ctx, in.events); err != nil {
		return nil, err
	}
	if err := s.sampler.admit(ctx, in); err != nil {
		return nil, err
	}
	if err := s.groupLimiter.admit(in.events, s.now()); err != nil {
		return nil, err
	}
	stored, err := s.storeEvents(ctx, in.events)
	if err != nil {
		return nil, err
	}
	acks := make([]api.Ack, len(stored))
	for i, a := range stored {
		acks[i] = api.Ack{Sequence: a.Sequence, ID: in.events[i].ID, Duplicate: a.Duplicate}
	}
	return acks, nil
}

// appendOutage is a period in which the journal can't store events. It begins
// when an append times out. It ends when an append succeeds. It also ends when
// the view has a new record, because this shows that another instance can store
// events.
type appendOutage struct {
	since   time.Time
	applied uint64 // newest record in the view when the outage began
}

// currentAppendOutage returns the current outage, or nil.
func (s *Server) currentAppendOutage() *appendOutage {
	if known := s.appendOutage.Load(); known != nil && s.opts.Projector.Status().Applied <= known.applied {
		return known
	}
	return nil
}

// storeEvents appends events to the journal. It also detects the beginning and
// the end of an outage.
func (s *Server) storeEvents(ctx context.Context, events []journal.Event) ([]journal.Ack, error) {
	start := s.now()
	ctx, cancel := context.WithTimeout(ctx, s.appendTimeout)
	defer cancel()
	stored, err := s.opts.Log.Append(ctx, events...)
	switch {
	case err == nil:
		s.appendOutage.Store(nil)
		s.opts.Metrics.observeAppend(s.now().Sub(start))
	case errors.Is(ctx.Err(), context.DeadlineExceeded) && s.currentAppendOutage() == nil:
		s.appendOutage.Store(&appendOutage{start, s.opts.Projector.Status().Applied})
	}
	return stored, err
}
