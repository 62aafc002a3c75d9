package server

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// Values of [api.Leader.State], in addition to the phases of a component without
// a confirmed term. Clients should use a leader only if it is confirmed.
const (
	leaderConfirmed = "confirmed" // elected, and has announced its address
	leaderWithdrawn = "withdrawn" // its address has been withdrawn
	leaderLapsed    = "lapsed"    // its lease has expired
	leaderUnknown   = "unknown"   // the external election, or the renewals, cannot be observed

	// The following states occur only if the request names a candidate.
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
		return badQuery("candidate", "is empty; omit it to get any leader")
	}

	reader, err := s.viewWithConsistency(r.Context(), query)
	if err != nil {
		return err
	}
	leader, err := reader.leader(r)
	if err != nil {
		return err
	}
	if leader.State == leaderConfirmed && !query.Has("at") && !s.vouchesForLease(leader) {
		leader.State = leaderUnknown
	}
	if query.Has("candidate") && leader.State == leaderConfirmed {
		leader.State = candidateState(leader, query.Get("candidate"))
	}

	status := http.StatusOK
	if leader.State != leaderConfirmed {
		status = http.StatusServiceUnavailable
	}
	writeJSON(w, status, leader)
	return nil
}

// viewWithConsistency is requestedView for a route with the parameter
// consistency.
func (s *Server) viewWithConsistency(ctx context.Context, query url.Values) (*viewReader, error) {
	switch {
	case !query.Has("consistency"):
		return s.requestedView(ctx, query)
	case query.Get("consistency") != "strong":
		return nil, badQuery("consistency", "is not strong; omit it for an answer that may be up to 10 s old")
	case query.Has("at"):
		return nil, badQuery("consistency", "is for the present leader; omit it, or omit at")
	}
	return s.currentView(), s.awaitConfirmedView(ctx)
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
	return leaderConfirmed
}

// leader returns the leader of the component in the request's path, or a 404 if
// the component does not exist.
func (vr *viewReader) leader(r *http.Request) (leader *api.Leader, err error) {
	vr.read(func(v *view.View, _ time.Time, live view.Liveness) {
		g, c, notFound := findComponent(v, r)
		if notFound != nil {
			err = notFound
			return
		}
		leader = currentLeader(g, c, live)
		leader.Sequence, leader.AsOf = vr.newestRecord, vr.asOf
	})
	return leader, err
}

// currentLeader returns the leader of a component. Its state is lapsed if the
// holder's lease has expired, and unknown if the election is not observed.
func currentLeader(g *view.Group, c *view.Component, live view.Liveness) *api.Leader {
	leader := leaderOf(g, c)
	if leader.State == leaderConfirmed && leaseExpired(g, c, live) {
		leader.State = leaderLapsed
	}
	if c.FromObserver() && !g.UnobservedSince(c).IsZero() {
		leader.State = leaderUnknown
	}
	return leader
}

// leaseExpired reports whether the holder of c's term, which must be open, has
// lost its lease. Leases exist only in groups where journald runs the election.
// The active instance finds the expiry in live; a standby learns of it from the
// alert NoLeader.
func leaseExpired(g *view.Group, c *view.Component, live view.Liveness) bool {
	if g.Policy.Election != policy.Managed {
		return false
	}

	isOverdue := slices.ContainsFunc(c.Alerts, func(a view.Alert) bool { return a.Name == "NoLeader" })
	return live.HasLapsed(g, c.Term) || isOverdue || (c.Term.Stopped != 0 && !holderHasStopped(g, c.Term))
}

// holderHasStopped reports whether the holder of an open term has released it,
// or has left.
func holderHasStopped(g *view.Group, t *view.Term) bool { return t.Released || g.HolderLeft(t) != 0 }

// leaderOf returns the leader as the journal records it. Unlike currentLeader,
// it considers neither leases nor interrupted observation.
func leaderOf(g *view.Group, c *view.Component) *api.Leader {
	leader := &api.Leader{
		Group:     g.Name,
		Component: c.Name,
		State:     c.Phase(),
		Ready:     readiness(c),
		Leader:    intentInfo(c),
	}
	if t := c.Term; t != nil {
		leader.Epoch = t.Epoch
		leader.Candidate = t.Candidate
		leader.Session = t.Session
		leader.Released = holderHasStopped(g, t)
	}
	if leader.State == leaderConfirmed && leader.Leader == nil {
		leader.State = leaderWithdrawn
	}
	return leader
}
