package server

import (
	"context"
	"errors"
	"net/http"
	"time"

	"encoding/json/v2"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/service"
)

// watchEvents serves GET /v1/watch. It streams records as server-sent events.
// The event id is the sequence: a client that reconnects with Last-Event-ID
// continues after that record. The stream ends with a problem when the server
// loses the journal.
func (s *Server) watchEvents(w http.ResponseWriter, r *http.Request) error {
	query, err := parseQuery(r.URL.RawQuery, "group", "component", "kind", "from")
	if err != nil {
		return err
	}
	filter, err := parseFilter(query)
	if err != nil {
		return err
	}
	if err := s.service.StaleViewError(); err != nil {
		return err
	}
	from, err := s.firstSequence(r, query.Get("from"))
	if err != nil {
		return err
	}

	release, err := s.recordStreams.Take(r.Context(), 1)
	if err != nil {
		return err
	}
	defer release()
	ctx, stop := s.service.UntilStopped(r.Context())
	defer stop()
	out := s.newEventStream(w)
	defer out.release()
	if out.send("retry: 2000\n\n") == nil { // the client waits 2 s before it reconnects
		s.writeProblem(ctx, out, s.service.WatchRecords(ctx, out, filter, from))
	}
	return nil
}

// firstSequence returns the sequence at which a stream begins: after
// Last-Event-ID, else at from, else after the newest record. If Last-Event-ID
// is above the newest record, the journal was restored or replaced, and the
// stream begins with the next record.
func (s *Server) firstSequence(r *http.Request, from string) (uint64, error) {
	newest, err := s.opts.Log.Last(r.Context())
	if err != nil {
		return 0, err
	}
	if r.Header.Get("Last-Event-ID") != "" {
		last, err := lastEventID(r)
		return min(last, newest) + 1, err
	}

	position, err := parsePosition("from", from, time.Now())
	if err != nil {
		return 0, err
	}
	if !position.Time.IsZero() {
		return s.service.SequenceAt(r.Context(), position.Time)
	}
	if position.Sequence > 0 {
		return min(position.Sequence, newest+1), nil
	}
	// A client lists once the stream is open. A record that is stored but not yet applied would be in neither.
	return newest + 1, s.service.AwaitJournalEnd(r.Context())
}

// writeProblem ends a stream with an event that has the error. A client that
// has disconnected, or a server that stops, needs none.
func (s *Server) writeProblem(ctx context.Context, out *eventStream, err error) {
	if err == nil || errors.Is(err, service.ErrDisconnected) || ctx.Err() != nil {
		return
	}
	problem := api.AsError(ctx, s.log, err)
	text, err := json.Marshal(&problem.Problem, json.Deterministic(true))
	if err == nil {
		_ = out.send("event: problem\ndata: " + string(text) + "\n\n")
	}
}
