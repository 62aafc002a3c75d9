package server

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/service/status"
	"github.com/leadership-journal/journald/view"
)

// removalTimeout ends before the 15 s for which commands wait by default.
const removalTimeout = 12 * time.Second

// getStatus serves GET /v1/status. It answers from memory, so it also works on
// an instance that is cut off.
func (s *Server) getStatus(w http.ResponseWriter, r *http.Request) error {
	if _, err := parseQuery(r.URL.RawQuery); err != nil {
		return err
	}

	report := reportOf(s.opts.Status)
	progress := s.opts.Projector.Status()
	// Only the active instance records the state of observers and targets.
	isKnown := report.Active == api.True && s.sizeSampler.isCurrent(progress)
	part := partOf(r.Context())
	answer := api.Status{
		Instance:  progress.Instance,
		Members:   report.Members,
		Active:    report.Active,
		Renewable: report.Renewable,
		Streams:   report.Streams,
		Observers: s.observerStates(part, report.Observers, isKnown),
		Targets:   s.targetTallies.summaries(part, isKnown),
	}
	if size, err := s.sizeSampler.latest(); err == nil {
		answer.Size = &api.Size{
			Sequence: max(size.Last, progress.Applied), Bytes: size.Bytes, MaxBytes: size.MaxBytes,
		}
	}
	for _, c := range s.readinessChecks(&report) {
		if severity := c.severity(); severity != "" && (part == nil || c.name != "targets") { // it counts all groups
			answer.Concerns = append(answer.Concerns,
				api.Concern{Name: c.name, Severity: severity, Detail: c.detail})
		}
	}
	writeJSON(w, http.StatusOK, &answer)
	return nil
}

// reportOf returns the report of a sampler, which may be nil.
func reportOf(sampler *status.Sampler) status.Report {
	if sampler == nil {
		return status.Report{Active: api.Unknown, Renewable: api.Unknown}
	}
	return sampler.Report()
}

// observerStates adds the open interruptions in the journal to the states of
// the configured observers.
func (s *Server) observerStates(part *readablePart, configured []api.ObserverState, isKnown bool) []api.ObserverState {
	byName := map[string]api.ObserverState{}
	for _, o := range configured {
		byName[o.Name] = o
	}
	s.opts.Projector.Read(func(v *view.View) {
		for _, g := range v.Groups() {
			if !part.overlaps(g.Name, allComponents) {
				continue
			}
			for _, i := range g.Unobserved {
				if since := byName[i.Observer].Since; since.IsZero() || i.Since.Before(since) {
					byName[i.Observer] = api.ObserverState{Name: i.Observer, State: api.Interrupted, Since: i.Since, Fault: byName[i.Observer].Fault}
				}
			}
		}
	})

	var states []api.ObserverState
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		state := byName[name]
		if !isKnown {
			state = api.ObserverState{Name: name, State: api.Unknown}
		}
		states = append(states, state)
	}
	return states
}

// summaries sums up the targets of all groups by their name and kind.
func (t *targetTallies) summaries(part *readablePart, isKnown bool) []api.TargetSummary {
	type key struct{ name, kind string }
	sums := map[key]api.TargetSummary{}
	isWritten := map[key]bool{}
	t.mu.Lock()
	defer t.mu.Unlock()
	for group, targets := range t.groups {
		if !part.has(group, allComponents) {
			continue
		}
		for name, tally := range targets {
			k := key{name, tally.kind}
			sum, ok := sums[k]
			if !ok {
				sum = api.TargetSummary{Name: name, Kind: tally.kind, Components: map[string]int{}}
			}
			sum.Groups++
			for _, state := range targetStateNames() {
				if n := tally.componentsByState[state]; n > 0 && isKnown {
					sum.Components[state] += n
				}
			}
			sums[k], isWritten[k] = sum, isWritten[k] || tally.isKeptInSync
		}
	}

	var all []api.TargetSummary
	for k, sum := range sums {
		sum.State = api.Unknown
		if isKnown {
			sum.State = worstState(sum.Components, isWritten[k])
		}
		all = append(all, sum)
	}
	slices.SortFunc(all, func(a, b api.TargetSummary) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Kind, b.Kind))
	})
	return all
}

func worstState(components map[string]int, isWritten bool) string {
	for _, state := range []string{view.Failing, view.Drifted, view.Unclear, view.Pending} {
		if components[state] > 0 {
			return state
		}
	}
	switch {
	case !isWritten:
		return "observed"
	case len(components) == 0:
		return "unused"
	}
	return view.InSync
}

// deleteMember serves DELETE /v1/members/{name}.
func (s *Server) deleteMember(w http.ResponseWriter, r *http.Request) error {
	if _, err := parseQuery(r.URL.RawQuery); err != nil {
		return err
	}
	if s.opts.Cluster == nil {
		return newProblem(http.StatusConflict, "no-cluster",
			"this instance has no nats.cluster, so there is no member to remove; "+
				"with nats.url, stop the instance, or remove the server with the tools of NATS")
	}

	ctx, cancel := context.WithTimeout(r.Context(), removalTimeout)
	defer cancel()
	name := r.PathValue("name")
	switch err := s.opts.Cluster.RemoveMember(ctx, name); {
	case errors.Is(err, api.ErrNoSuchMember):
		return newProblem(http.StatusNotFound, "no-member", err.Error())
	case errors.Is(err, api.ErrRemovalRefused):
		return newProblem(http.StatusConflict, "removal-refused", err.Error())
	case err != nil:
		return newProblem(http.StatusServiceUnavailable, "unavailable",
			err.Error()+"; the member may or may not be removed: see `journald status`, and try again")
	}

	s.log.InfoContext(ctx, "member removed", "member", name, "by", senderName(ctx))
	writeJSON(w, http.StatusOK, &api.Removal{Removed: name})
	return nil
}

// senderName returns the identity of a request, or "" without identities.
func senderName(ctx context.Context) string {
	if id := access.FromContext(ctx); id != nil {
		return id.Name
	}
	return ""
}
