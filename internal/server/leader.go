package server

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/history"
	"github.com/leadership-journal/journald/internal/service"
	"github.com/leadership-journal/journald/internal/tracker"
	"github.com/leadership-journal/journald/view"
)

// States of a leader that occur only if the request names a candidate.
const (
	leaderIsOther  = "other-leader" // another candidate leads
	leaderReleased = "released"     // it has stopped its work as leader
	leaderNotReady = "not-ready"    // it has not reported that it is ready
)

// getLeader serves GET …/components/{component}/leader. It answers 200 if there
// is a confirmed leader, else 503, also if the leader's lease has expired.
//
// With ?candidate= it answers 200 only if that candidate is the leader, is
// ready, and has not released leadership. Load balancers use it as a health
// check, also with OPTIONS.
//
// With ?consistency=strong it answers only after a majority has confirmed that
// this instance has the newest record.
func (s *Server) getLeader(w http.ResponseWriter, r *http.Request) error {
	query, err := parseQuery(r.URL.RawQuery, "candidate", "at", "consistency")
	if err != nil {
		return err
	}
	if query.Has("candidate") && query.Get("candidate") == "" {
		return api.BadQuery("candidate", "is empty; omit it to get any leader")
	}

	reader, err := s.viewWithConsistency(r.Context(), r.PathValue("group"), query)
	if err != nil {
		return err
	}
	leader, err := requestedLeader(reader, r)
	if err != nil {
		return err
	}
	isSilent := leader.State == service.LeaderUnknown && !leader.LastHeard.IsZero()
	if isSilent { // it keeps its traffic, since only its agent may have died
		leader.State = service.LeaderConfirmed
	}
	if leader.State == service.LeaderConfirmed && !query.Has("at") && !s.vouchesForLease(leader) {
		leader.State = service.LeaderUnknown
	}
	if query.Has("candidate") && leader.State == service.LeaderConfirmed {
		leader.State = candidateState(leader, query.Get("candidate"))
	}

	status := http.StatusOK
	if leader.State != service.LeaderConfirmed {
		status = http.StatusServiceUnavailable
	} else if isSilent {
		leader.State = service.LeaderUnknown
	}
	writeJSON(w, status, leader)
	return nil
}

// viewWithConsistency is requestedView for a route with the parameter
// consistency.
func (s *Server) viewWithConsistency(ctx context.Context, group string, query url.Values) (*history.Moment, error) {
	switch {
	case !query.Has("consistency"):
		return s.requestedView(ctx, group, query)
	case query.Get("consistency") != "strong":
		return nil, api.BadQuery("consistency", "is not strong; omit it for an answer that may be up to 10 s old")
	case query.Has("at"):
		return nil, api.BadQuery("consistency", "is for the present leader; omit it, or omit at")
	}
	return s.service.CurrentView(), s.service.AwaitConfirmedView(ctx)
}

// vouchesForLease reports whether this instance has seen a managed leader renew
// recently enough to name it.
//
// Only the active instance ends leases, and the others learn of it from the
// journal. One that is cut off would name a leader after its successor has begun,
// and all would while nobody is active.
func (s *Server) vouchesForLease(leader *api.Leader) bool {
	const (
		workEnds  = 2.0 / 3 // the holder stops, and may release its term through another instance
		leaseEnds = 0.9     // with a margin, since the active instance may have seen the renewal sooner
	)
	used := s.opts.Projector.LeaseUsed(leader.Group, leader.Component)
	return used < workEnds || (used < leaseEnds && s.hearsMajority())
}

// hearsMajority is false if this instance is known to be cut off from its cluster.
func (s *Server) hearsMajority() bool {
	if s.opts.Cluster == nil {
		return true
	}
	members, heard := s.opts.Cluster.Members(), 0
	for _, isHeard := range members {
		if isHeard {
			heard++
		}
	}
	return heard > len(members)/2
}

// candidateState returns confirmed if the candidate leads and is ready, else
// the reason why not.
func candidateState(leader *api.Leader, candidate string) string {
	switch {
	case leader.Candidate != candidate:
		return leaderIsOther
	case leader.Released:
		return leaderReleased
	case leader.Ready != "true":
		return leaderNotReady
	}
	return service.LeaderConfirmed
}

// requestedLeader returns the leader of the component in the request's path, or a 404 if
// the component does not exist.
func requestedLeader(vr *history.Moment, r *http.Request) (leader *api.Leader, err error) {
	vr.Read(func(v *view.View, now time.Time, live view.Liveness) {
		g, c, notFound := findComponent(v, r)
		if notFound != nil {
			err = notFound
			return
		}
		state := tracker.StateOf(g, c, live, now)
		leader = service.CurrentLeader(g, c, &state)
		leader.Sequence, leader.AsOf = vr.NewestRecord, vr.AsOf
		if leader.State == service.LeaderConfirmed {
			leader.LastHeard = state.LastHeard
		}
	})
	return leader, err
}
