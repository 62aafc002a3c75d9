package service

import (
	"cmp"
	"slices"

	"github.com/leadership-journal/journald/internal/tracker"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
	"github.com/leadership-journal/journald/view/compare"
)

// Values of [api.Leader.State], in addition to the phases of a component without
// a confirmed term. Clients should use a leader only if it is confirmed.
const (
	LeaderConfirmed = tracker.ServedConfirmed
	LeaderLapsed    = tracker.ServedLapsed
	LeaderUnknown   = tracker.ServedUnknown
)

// Words are the two names that the API has for a component's state.
type Words struct {
	Shown  string // in lists, tables and the page, for people who ask how the holder is
	Served string // by the route leader, for clients that ask whether they may use the address
}

// WordsOf turns a state into words. The first case that holds counts.
func WordsOf(g *view.Group, c *view.Component, s *tracker.State) Words {
	w := Words{Shown: c.Phase(), Served: s.Served(c)}
	isConfirmed := c.Phase() == LeaderConfirmed
	switch {
	case c.Term == nil && hasObservedEntry(g, c):
		w.Shown = compare.Observed
	case c.HasEnded():
		w.Shown = "ended"
	case !s.UnknownSince.IsZero():
		w.Shown = LeaderUnknown
	case c.IsJob() && (c.Term == nil || s.HasStopped):
		w.Shown = "idle"
	case s.HasStopped:
		w.Shown = "released"
	case s.HasLeaseExpired:
		w.Shown = LeaderLapsed
	case isConfirmed && HolderFault(g, c) != "":
		w.Shown = "unhealthy"
	}
	return w
}

// hasObservedEntry reports whether a target that journald only reads shows a leader.
func hasObservedEntry(g *view.Group, c *view.Component) bool {
	return slices.ContainsFunc(g.Targets, func(spec journal.Target) bool {
		t := c.Targets[spec.Name]
		return t != nil && t.Entry != nil && spec.Shows(c.Name) && !g.KeepsInSync(&spec)
	})
}

// HolderFault tells why the holder of c's term, which must be open, can't do its
// work. It is empty if nothing says so.
func HolderFault(g *view.Group, c *view.Component) string {
	if c.FromObserver() && c.Term.Ready == "false" {
		return cmp.Or(c.Term.ReadyReason, "is not ready")
	}
	if k := g.Candidates[c.Term.Candidate]; k != nil && k.Rank == "fail" {
		if name, worst := k.WorstCheck(); worst != nil {
			return name + ": " + worst.Reason
		}
		return "its health checks fail"
	}
	return ""
}
