package server

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/nearest"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// advise adds the advice to an order that would be refused.
//
// It also refuses orders about unknown candidates, because the name is probably
// mistyped. To exclude a candidate before it joins, a program can append the
// event itself.
func (s *Server) advise(e *journal.Event, r *api.DryRun) {
	s.opts.Projector.Read(func(v *view.View) {
		g := v.Group(e.Group)
		switch d := e.Data.(type) {
		case *journal.Transfer:
			noEffect := (r.Verdict == view.Applied || r.Verdict == view.PendingApproval) && len(r.Decisions) == 0
			if noEffect {
				r.Verdict, r.Reason = view.Invalid, "the transfer would fail: no possible successor sends heartbeats"
			}
			if r.Verdict == view.Invalid && d.Approves == 0 { // an approval can't change the order
				r.Remedy, r.Advice = transferAdvice(g, g.Components[e.Component], d.To, r.PossibleLeaders)
			}
			if noEffect {
				r.Remedy = "" // an order with force would be refused too
			}
		case *journal.Exclude:
			if d.Approves == 0 {
				rejectUnknownCandidate(g, d.Candidate, r)
			}
		case *journal.Include:
			rejectUnknownCandidate(g, d.Candidate, r)
		}
	})
}

// rejectUnknownCandidate refuses an order if the group doesn't know the
// candidate.
func rejectUnknownCandidate(g *view.Group, candidate string, r *api.DryRun) {
	if g.Candidates[candidate] != nil {
		return
	}
	r.Verdict = view.Invalid
	r.Decisions = []api.Decision{}
	r.PossibleLeaders = nil
	r.Refusal = api.Refusal{
		Reason: "group " + g.Name + " has no candidate " + strconv.Quote(candidate),
		Remedy: api.RemedyEvent,
		Advice: strings.TrimPrefix(nearest.Hint(candidate, slices.Sorted(maps.Keys(g.Candidates))), "; "),
	}
}

func transferAdvice(g *view.Group, component *view.Component, to string, prospects []view.Outcome) (api.Remedy, string) {
	t := component.Term
	switch {
	case g.Paused:
		return "", "resume the group first"
	case t == nil:
		return "", "wait until the component has a holder"
	case t.Yield != nil:
		return "", fmt.Sprintf("record %d ordered %s to yield to %s; wait until it has released", t.Yield.Sequence, t.Candidate, t.Yield.To)
	case to == t.Candidate:
		return "", "name another candidate, or none for the best one"
	case !g.CanChooseSuccessor(component, to):
		return "", "leave the candidate out"
	case to == "" && g.MovesByLock(component):
		return "", "an order with force is carried out all the same"
	}
	var names, all []string
	for _, p := range prospects {
		for _, c := range p.Chances {
			names = append(names, c.Candidate)
			all = append(all, c.Candidate+": "+blockerText(c.Obstacles))
			if c.Candidate == to {
				return api.RemedyForce, "reasons: " + blockerText(c.Obstacles)
			}
		}
	}
	switch {
	case len(all) == 0:
		return "", "no other candidate that may lead it has joined"
	case to == "":
		return api.RemedyForce, "reasons: " + strings.Join(all, "; ")
	}
	return "", "candidates that may lead it: " + joinWords(names) + nearest.Hint(to, names)
}

// remedyText describes the advice for a client of the HTTP API.
func remedyText(r *api.DryRun) string {
	switch r.Remedy {
	case api.RemedyForce:
		return "to and force transfer anyway"
	case api.RemedyEvent:
		return "POST /v1/events takes an " + r.Kind + " about an unknown candidate"
	case api.RemedyDryRun:
		return "the state has changed; see ?dryRun=true"
	}
	return ""
}

// blockerText lists the reasons for which a candidate can't take over.
func blockerText(all []view.Obstacle) string {
	var words []string
	for _, o := range all {
		words = append(words, o.String())
	}
	return strings.Join(words, ", ")
}
