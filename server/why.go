package server

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/why"
	"github.com/leadership-journal/journald/view"
)

// getWhy serves GET …/components/{component}/why. It explains who leads the
// component, or why a candidate doesn't, with the records that led to it. The
// view names these records, so no others are read.
func (s *Server) getWhy(w http.ResponseWriter, r *http.Request) error {
	query, err := parseQuery(r.URL.RawQuery, "candidate", "at")
	if err != nil {
		return err
	}
	candidate := query.Get("candidate")
	if len(candidate) > maxNameLength {
		return badQuery("candidate", fmt.Sprintf("has more than %d characters, the limit for names", maxNameLength))
	}
	m, err := s.requestedView(r.Context(), query)
	if err != nil {
		return err
	}
	leader, err := m.leader(r) // fails if the component doesn't exist
	if err != nil {
		return err
	}
	a, err := s.explain(r.Context(), m, componentKey{leader.Group, leader.Component}, candidate)
	if err != nil {
		return err
	}
	writeJSON(w, http.StatusOK, a)
	return nil
}

// explain explains a component's leader, or why a candidate is not the leader.
func (s *Server) explain(ctx context.Context, m *viewReader, of componentKey, candidate string) (*why.Answer, error) {
	inquiry := why.New(of.group, of.component)
	explain := func() (a *why.Answer, err error) {
		m.read(func(v *view.View, now time.Time, _ view.Liveness) {
			if candidate == "" {
				a, err = inquiry.Explain(v)
			} else {
				a, err = inquiry.ExplainNot(v, candidate, now)
			}
		})
		return a, err
	}
	a, err := inquiry.Ask(explain, func(wanted []uint64) (map[uint64]journal.Record, error) { return s.readMany(ctx, wanted) })
	if errors.Is(err, why.ErrUnknown) {
		return nil, newProblem(http.StatusNotFound, "unknown", err.Error())
	}
	return a, err
}
