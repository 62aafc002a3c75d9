package server

import (
	"net/http"

	"github.com/leadership-journal/journald/internal/api"
)

// watchCandidate serves GET …/candidates/{candidate}/watch. It sends the state
// of a candidate as server-sent events: first the current one, and then each
// change. The id of an event is the sequence of the view. If a client sends
// Last-Event-ID, it gets no older state. With "Prefer: changes", a state after
// the first leaves out the terms that are as before.
func (s *Server) watchCandidate(w http.ResponseWriter, r *http.Request) error {
	if _, err := parseQuery(r.URL.RawQuery); err != nil {
		return err
	}
	if err := checkCandidateName(r); err != nil {
		return err
	}

	ctx, end, err := s.beginStream(r, s.candidateStreams, catchUpWithClient)
	if err != nil {
		return err
	}
	defer end()
	out := s.newEventStream(w)
	defer out.release()
	s.service.WatchCandidate(ctx, out, r.PathValue("group"), r.PathValue("candidate"), r.Header.Get("Prefer") == api.Changes)
	return nil
}
