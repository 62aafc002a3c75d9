package server

import (
	"context"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/history/records"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// readablePart is the part of the journal that a sender may read. Lists and
// suggestions are limited to it. A nil *readablePart is the whole journal.
//
// A reader of some components of a group also sees the candidates that stand for
// them, and the records that concern every component, such as a pause.
type readablePart struct {
	rules access.Rules
	id    *access.Identity
}

func newReadablePart(rules access.Rules, id *access.Identity) *readablePart {
	if rules.Allow(id, access.Read, allGroups, allComponents) != nil {
		return nil
	}
	return &readablePart{rules: rules, id: id}
}

type readablePartKey struct{}

// partOf returns the part that withAccessControl has put into a request's context.
func partOf(ctx context.Context) *readablePart {
	part, _ := ctx.Value(readablePartKey{}).(*readablePart)
	return part
}

// has reports whether the part has a component, or with "" a whole group.
func (p *readablePart) has(group, component string) bool {
	return p == nil || p.rules.Allow(p.id, access.Read, group, component) != nil
}

// overlaps is like has, but some of the groups or components that "" stands for
// are enough.
func (p *readablePart) overlaps(group, component string) bool {
	switch {
	case p == nil || component != "":
		return p.has(group, component)
	case group != "":
		return p.rules.AllowSome(p.id, access.Read, group) != nil
	}
	return len(p.rules.Of(p.id)) > 0
}

// isSameAs reports whether two parts follow from the same rules.
func (p *readablePart) isSameAs(other *readablePart) bool {
	if p == nil || other == nil {
		return p == other
	}
	return reflect.DeepEqual(p.rules.Of(p.id), other.rules.Of(other.id))
}

// groups returns the sorted names of the groups in the part.
func (p *readablePart) groups(v *view.View) []string {
	names := slices.DeleteFunc(slices.Collect(maps.Keys(v.Groups())), func(name string) bool { return !p.overlaps(name, allComponents) })
	slices.Sort(names)
	return names
}

// components returns those of a group's components that are in the part. It does
// not change names.
func (p *readablePart) components(group string, names []string) []string {
	if p.has(group, allComponents) {
		return names
	}
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !p.has(group, name) })
}

// hasCandidate reports whether a candidate leads a component in the part, or has
// joined for one.
func (p *readablePart) hasCandidate(g *view.Group, name string) bool {
	return p.has(g.Name, allComponents) ||
		slices.ContainsFunc(g.ComponentsOf(name), func(c *view.Component) bool { return p.has(g.Name, c.Name) })
}

// find returns a group, or the 404 for a group or component that is unknown or
// outside the part. The component may be "".
func (p *readablePart) find(v *view.View, group, component string) (*view.Group, *problemError) {
	switch g := v.Group(group); {
	case g == nil || !p.overlaps(group, allComponents):
		return nil, groupNotFound(group, p.groups(v))
	case component != "" && (g.Components[component] == nil || !p.has(group, component)):
		return nil, componentNotFound(group, component, p.components(group, slices.Collect(maps.Keys(g.Components))))
	default:
		return g, nil
	}
}

// mayReadRecord reports whether a record is in a part. It goes by the subject, so it
// works for invalid events too. Takeovers are in every part, because the records of
// a group can't be replayed without them.
func (s *Server) mayReadRecord(p *readablePart, r *journal.Record) bool {
	if p == nil || r.Subject == takeoverSubject() {
		return true
	}
	tokens := strings.Split(strings.ReplaceAll(r.Subject, "%", "="), ".")
	if len(tokens) != 4 || tokens[1] == "_" {
		return false
	}
	group, component, ok := journal.ParseKey(tokens[1] + "." + tokens[2])
	switch {
	case !ok:
		return false
	case component != "_":
		return p.has(group, component)
	case p.has(group, allComponents):
		return true
	}
	return r.Err == nil && p.overlaps(group, allComponents) && s.concernsComponents(p, &r.Event)
}

func takeoverSubject() string { return journal.Subject("_", noComponent, "takeover") }

// concernsComponents reports whether an event about a whole group concerns the
// components in a part. A policy does not count, since its targets name others.
func (s *Server) concernsComponents(p *readablePart, e *journal.Event) (concerns bool) {
	var candidate string
	switch d := e.Data.(type) {
	case *journal.Pause, *journal.Resume, *journal.Alert, *journal.Clear:
		return true
	case *journal.Join:
		return len(p.components(e.Group, d.Components)) > 0
	case *journal.Leave:
		candidate = d.Candidate
	case *journal.Health:
		candidate = d.Candidate
	case *journal.Stale:
		candidate = d.Candidate
	case *journal.Exclude:
		candidate = d.Candidate
	case *journal.Include:
		candidate = d.Candidate
	default:
		return false
	}
	s.opts.Projector.Read(func(v *view.View) {
		g := v.Group(e.Group)
		concerns = g != nil && p.hasCandidate(g, candidate)
	})
	return concerns
}

// maxSubjectFilters is the number of groups up to which NATS selects a reader's records.
const maxSubjectFilters = 256

// subjectsToRead returns subjects that have all records of a filter and a part, and
// possibly others.
func (s *Server) subjectsToRead(ctx context.Context, f recordFilter) ([]string, error) {
	part := partOf(ctx)
	if part == nil || f.group != "" {
		return f.subjects(), nil
	}
	if err := s.awaitJournalEnd(ctx); err != nil { // for the newest groups
		return nil, err
	}
	var groups []string
	s.opts.Projector.Read(func(v *view.View) { groups = part.groups(v) })
	if len(groups) > maxSubjectFilters {
		return f.subjects(), nil
	}
	subjects := []string{takeoverSubject()}
	for _, group := range groups {
		subjects = append(subjects, records.Subject(group, allComponents, f.kind))
	}
	return subjects, nil
}
