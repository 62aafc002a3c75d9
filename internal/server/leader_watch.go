package server

import (
	"net/http"

	"github.com/leadership-journal/journald/internal/service"
)

// watchLeader serves GET …/components/{component}/leader/watch. It streams the
// leader of a component as server-sent events: the current one first, then each
// change. The event id is the sequence. A component without records is vacant.
//
// The first event reflects at least every record stored before the request. The
// stream ends when the server loses the journal, so that clients reconnect to
// another one.
func (s *Server) watchLeader(w http.ResponseWriter, r *http.Request) error {
	if _, err := parseQuery(r.URL.RawQuery); err != nil {
		return err
	}
	key := componentKey{r.PathValue("group"), r.PathValue("component")}
	if err := key.validate(); err != nil {
		return err
	}

	ctx, end, err := s.beginStream(r, s.leaderStreams, catchUpWithJournal)
	if err != nil {
		return err
	}
	defer end()
	out := s.newEventStream(w)
	defer out.release()
	s.service.WatchLeader(ctx, out, service.Key{Group: key.group, Component: key.component})
	return nil
}
