package server

import (
	"net/http"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// getLeader serves GET …/components/{component}/leader. It answers 200 if there
// is a confirmed leader, else 503, also if the leader's lease has expired.
//
// With ?candidate= it answers 200 only if that candidate is the leader, is
// ready, and has not released leadership. Load balancers use it as a health
// check, also with OPTIONS.
func (s *Server) getLeader(w http.ResponseWriter, r *http.Request) error {
	query, err := parseQuery(r.URL.RawQuery, "candidate", "at")
	if err != nil {
		return err
	}
	if query.Has("candidate") && query.Get("candidate") == "" {
		return badQuery("candidate", "is empty; omit it to get any leader")
	}
	m, err := s.requestedView(r.Context(), query)
	if err != nil {
		return err
	}
	leader, err := m.leader(r)
	if err != nil {
		return err
	}
	if query.Has("candidate") && leader.State == "confirmed" {
		leader.State = candidateState(leader, query.Get("candidate"))
	}
	status := http.StatusOK
	if leader.State != "confirmed" {
		status = http.StatusServiceUnavailable
	}
	writeJSON(w, status, leader)
	return nil
}

// candidateState returns confirmed if the candidate leads and is ready, else
// the reason why not.
func candidateState(leader *api.Leader, candidate string) string {
	switch {
	case leader.Candidate != candidate:
		return "other-leader"
	case leader.Released:
		return "released"
	case leader.Ready != "true":
		return "not-ready"
	}
	return "confirmed"
}

func (m *viewReader) leader(r *http.Request) (leader *api.Leader, err error) {
	m.read(func(v *view.View, _ time.Time, live view.Liveness) {
		g, c, missing := findComponent(v, r)
		if missing != nil {
			err = missing
			return
		}
		leader = currentLeader(g, c, live)
		leader.Sequence, leader.AsOf = m.newestRecord, m.asOf
	})
	return leader, err
}

// currentLeader returns the leader of a component. Its state is lapsed if the
// holder's lease has expired, and unknown if the election is not observed.
func currentLeader(g *view.Group, c *view.Component, live view.Liveness) *api.Leader {
	leader := leaderOf(g, c)
	if leader.State == "confirmed" && leaseExpired(g, c, live) {
		leader.State = "lapsed"
	}
	if c.FromObserver() && !g.UnobservedSince(c).IsZero() {
		leader.State = "unknown"
	}
	return leader
}

// leaseExpired reports whether the holder of a managed term has lost its lease,
// and no successor exists yet. An instance that only stands by learns it from
// the alert NoLeader.
func leaseExpired(g *view.Group, c *view.Component, live view.Liveness) bool {
	if g.Policy.Election != policy.Managed {
		return false
	}
	_, hasExpired := live.Lapsed[view.Holder{Group: g.Name, Candidate: c.Term.Candidate, Incarnation: c.Term.Incarnation}]
	return hasExpired || slices.ContainsFunc(c.Alerts, func(a view.Alert) bool { return a.Name == "NoLeader" })
}

// hasStopped reports whether the holder of an open term has released it, or has
// left.
func hasStopped(g *view.Group, t *view.Term) bool { return t.Released || g.HolderLeft(t) != 0 }

func leaderOf(g *view.Group, c *view.Component) *api.Leader {
	leader := &api.Leader{Group: g.Name, Component: c.Name, State: c.Phase(), Ready: readiness(c), Leader: intentInfo(c)}
	if t := c.Term; t != nil {
		leader.Epoch = t.Epoch
		leader.Candidate = t.Candidate
		leader.Session = t.Session
		leader.Released = hasStopped(g, t)
	}
	if leader.State == "confirmed" && leader.Leader == nil {
		leader.State = "withdrawn"
	}
	return leader
}
