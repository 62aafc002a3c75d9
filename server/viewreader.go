package server

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// viewReader lets a handler read the current view and a historic one in the
// same way.
type viewReader struct {
	// asOf and newestRecord are the time and the sequence of a
	// historic view. Both are zero for the current view.
	asOf         time.Time
	newestRecord uint64

	// read calls a function with the view locked. now is the time at which the
	// view is evaluated. live has the expired leases and silent candidates; it
	// is empty for a historic view, because heartbeats are not in the journal.
	read func(func(v *view.View, now time.Time, live view.Liveness))
}

// currentView returns a reader of the current view.
func (s *Server) currentView() *viewReader { return &viewReader{read: s.opts.Projector.ReadLive} }

// requestedView returns a reader of the view at the time in the query parameter
// at. Without this parameter it is the current view.
func (s *Server) requestedView(ctx context.Context, query url.Values) (*viewReader, error) {
	if !query.Has("at") {
		return s.currentView(), s.awaitCurrentView(ctx)
	}
	if err := s.staleViewError(); err != nil {
		return nil, err // the journal can't be read
	}

	now := s.now()
	position, err := parsePosition("at", query.Get("at"), now)
	if err != nil {
		return nil, err
	}
	if position == (replay.Position{}) {
		return nil, badQuery("at", "is empty; write RFC 3339 (2026-08-01T10:00:00Z), -15m, or seq:N")
	}

	hv, err := s.historicViews.at(ctx, position, now)
	if err == nil && hv.sequence == 0 {
		err = s.historicViews.beforeFirstRecordError(ctx)
	}
	if err != nil {
		return nil, err
	}
	if position.Time.IsZero() {
		return hv.reader(hv.time), nil
	}
	return s.withHindsight(hv.reader(position.Time.UTC())), nil
}

// withHindsight corrects a historic view with later knowledge. That a leader had
// stopped, or that an election could not be observed, is recorded only afterwards. The correction
// is undone after each read, because the view is shared.
func (s *Server) withHindsight(reader *viewReader) *viewReader {
	var hindsight *view.Hindsight
	s.opts.Projector.Read(func(v *view.View) { hindsight = v.Hindsight(reader.newestRecord, reader.asOf) })

	readRecorded := reader.read
	reader.read = func(read func(*view.View, time.Time, view.Liveness)) {
		readRecorded(func(v *view.View, now time.Time, live view.Liveness) {
			undo := v.Correct(hindsight)
			defer undo()
			read(v, now, live)
		})
	}
	return reader
}

// writeJSON responds with the value that the function find returns. It encodes
// the value before it releases the view, because the next record may change it.
func (vr *viewReader) writeJSON(
	w http.ResponseWriter, find func(*view.View, time.Time, view.Liveness) (any, error),
) error {
	var text jsontext.Value
	var err error
	vr.read(func(v *view.View, now time.Time, live view.Liveness) {
		var found any
		if found, err = find(v, now, live); err == nil {
			text, err = json.Marshal(found, json.Deterministic(true))
		}
	})
	if err != nil {
		return err
	}
	writeJSON(w, http.StatusOK, text)
	return nil
}
