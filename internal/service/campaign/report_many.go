package campaign

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// A name has one heartbeat, so a process reports all its locks in one request. With
// a loop for each lock, a living loop would vouch for the term of one that has died.

// maxLocks is the number of components that a join can have.
const maxLocks = 1024

// ComponentsIn returns the components of a request, sorted.
func ComponentsIn(request *api.LocksReport) ([]string, error) {
	if n := len(request.Locks); n == 0 || n > maxLocks {
		return nil, Invalid(&journal.FieldError{Field: "locks", Problem: fmt.Sprintf("must have 1 to %d components", maxLocks)})
	}
	return slices.Sorted(maps.Keys(request.Locks)), nil
}

// ReportLocks is [Election.ReportLock] for the components from [ComponentsIn].
func (e Election) ReportLocks(ctx context.Context, request *api.LocksReport, components []string) (*api.LocksResult, error) {
	// A lock that the request no longer names counts as let go.
	dropped := slices.DeleteFunc(e.componentsOf(request.Candidate), func(name string) bool { return hasName(components, name) })
	all, err := e.parseLocks(request, slices.Concat(components, dropped))
	if err != nil {
		return nil, Invalid(err)
	}
	all[0].components = components
	if err := all.serve(ctx); err != nil {
		return nil, err
	}

	result := &api.LocksResult{Locks: make(map[string]api.LockOrders, len(components)), AskAgainInMs: MaxWait.Milliseconds()}
	cursors := make(url.Values, len(all))
	for i, r := range all {
		a := r.answer()
		cursors.Set(r.Component, a.Cursor)
		result.AskAgainInMs = min(result.AskAgainInMs, a.AskAgainInMs)
		if i < len(components) {
			result.Locks[r.Component] = a.Orders()
		}
	}
	result.Cursor = cursors.Encode()
	return result, nil
}

func hasName(sorted []string, name string) bool {
	_, found := slices.BinarySearch(sorted, name)
	return found
}

func (e Election) sibling(component string) Election {
	e.Component = component
	return e
}

// componentsOf returns the components that a name has joined for or leads.
func (e Election) componentsOf(candidate string) (names []string) {
	e.Read(func(v *view.View, _ view.Liveness) {
		if g := v.Group(e.Group); g != nil && g.Candidates[candidate] != nil {
			names = slices.Clone(g.Candidates[candidate].Components)
			for _, c := range g.LedBy(candidate) {
				names = append(names, c.Name)
			}
		}
	})
	slices.Sort(names)
	return slices.Compact(names)
}

func (e Election) parseLocks(request *api.LocksReport, components []string) (reports, error) {
	cursors, turn, err := e.splitCursor(request)
	if err != nil {
		return nil, err
	}
	all := make(reports, len(components))
	for i, component := range components {
		r := e.sibling(component).newReport(request.Of(component))
		if r.Cursor = cursors.Get(component); r.Cursor == "" && request.Cursor != "" {
			r.Cursor = r.formatCursor(turn)
		}
		r.request.Cursor, all[i] = r.Cursor, r
		err := r.parse()
		if field, ok := errors.AsType[*journal.FieldError](err); ok {
			err = &journal.FieldError{Field: "locks." + component + "." + field.Field, Problem: field.Problem}
		}
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// splitCursor returns the cursor of each lock, and one for a lock that is new in this request.
func (e Election) splitCursor(request *api.LocksReport) (url.Values, cursor, error) {
	if request.Cursor == "" {
		return nil, cursor{}, nil
	}
	cursors, err := url.ParseQuery(request.Cursor)
	for component := range cursors {
		r := e.sibling(component).newReport(request.Of(component))
		if r.Cursor = cursors.Get(component); err == nil && r.Cursor != "" {
			last, err := r.parseCursor()
			return cursors, cursor{turn: last.turn}, err
		}
	}
	return nil, cursor{}, &journal.FieldError{Field: "cursor", Problem: "is not from an answer of this route"}
}

// checkLocks refuses a second loop or process that reports other locks under the name. The two would end each other's terms.
func (r *report) checkLocks(g *view.Group) error {
	k := g.Candidates[r.Candidate]
	switch {
	case r.joined == 0:
		return r.checkMembership(g)
	case r.isMember && r.Cursor != "", slices.ContainsFunc(k.Components, func(name string) bool { return hasName(r.components, name) }):
		return nil
	case r.isMember || (k.Silent == nil && len(g.LedBy(k.Name)) > 0):
		return otherComponent(k)
	}
	return nil
}
