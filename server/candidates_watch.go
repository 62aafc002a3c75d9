package server

import (
	"net/http"
	"strings"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/service"
)

// watchCandidate serves GET …/candidates/{candidate}/watch. It sends the state
// of a candidate as server-sent events: first the current one, and then each
// change. The id of an event is the sequence of the view. If a client sends
// Last-Event-ID, it gets no older state. The header Prefer may ask for
// [api.Changes] and [api.QuickKeepAlive].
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
	watch := service.CandidateWatch{OnlyChanges: prefers(r, api.Changes), KeepAliveEvery: api.KeepAliveInterval}
	if prefers(r, api.QuickKeepAlive) {
		watch.KeepAliveEvery = api.QuickKeepAliveInterval
		w.Header().Set("Preference-Applied", api.QuickKeepAlive)
	}
	out := s.newEventStream(w)
	defer out.release()
	s.service.WatchCandidate(ctx, out, r.PathValue("group"), r.PathValue("candidate"), watch)
	return nil
}

// prefers reports whether a header Prefer has a value. A proxy may have joined several with commas.
func prefers(r *http.Request, value string) bool {
	for v := range strings.SplitSeq(strings.Join(r.Header.Values("Prefer"), ","), ",") {
		if strings.TrimSpace(v) == value {
			return true
		}
	}
	return false
}
