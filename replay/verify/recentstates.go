package verify

import (
	"iter"
	"maps"
	"slices"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// maxRecentStates limits the number of states that recentStates keeps.
const maxRecentStates = 1 << 12

// recentStates keeps copies of earlier states of components, so that a decision
// can be checked against the state on which it was actually made.
//
// Other records may be stored between a decision and its own record. Most of
// them raise the version of the group, which voids the decision. But some
// change a component without doing so: observations of targets, writes to them,
// and late reports from a former leader. The decision then stays valid,
// although the state just before its record may no longer justify it.
//
// All components share one ring buffer, which overwrites its oldest state.
type recentStates struct {
	states         []componentState // grows to maxRecentStates
	nextWriteIndex int              // index that add writes next
}

// componentState is a copy of a component at some version of its group.
type componentState struct {
	group     string
	version   uint64
	before    uint64         // sequence of the record that may have changed it
	component view.Component // without a name if the record concerns the whole group

	unobserved []view.Interruption // of the group
	candidate  *view.Candidate     // whose absence the record notes, or nil
	term       view.Term           // memory for the component's pointers
	vacancy    view.Vacancy
}

// add keeps the component's state before a record that may change it without
// changing the group's version.
func (rs *recentStates) add(g *view.Group, r *journal.Record) {
	switch r.Event.Data.(type) {
	case *journal.Push, *journal.Watch, *journal.Grant, *journal.Release, *journal.Revoke, *journal.Ready:
	default:
		return
	}
	switch d, isWatch := r.Event.Data.(*journal.Watch); {
	case g == nil:
	case g.Components[r.Event.Component] != nil:
		rs.save(g, g.Components[r.Event.Component], r.Sequence)
	case isWatch && d.Absence != nil && g.Candidates[d.Absence.Candidate] != nil:
		rs.save(g, &view.Component{}, r.Sequence).candidate = new(*g.Candidates[d.Absence.Candidate])
	case isWatch && r.Event.Component == "":
		rs.save(g, &view.Component{}, r.Sequence)
		for _, c := range g.Components {
			// A gap resets the target in all components. Those at rest await no decision, and would flood the buffer.
			if t := c.Targets[d.Target]; t != nil && (t.State != view.InSync || !t.VacantSince.IsZero() || len(c.Alerts) > 0) {
				rs.save(g, c, r.Sequence)
			}
		}
	}
}

func (rs *recentStates) save(g *view.Group, c *view.Component, before uint64) *componentState {
	if len(rs.states) < maxRecentStates {
		rs.states = append(rs.states, componentState{})
	}
	state := &rs.states[rs.nextWriteIndex]
	rs.nextWriteIndex = (rs.nextWriteIndex + 1) % maxRecentStates

	state.group, state.candidate = g.Name, nil
	state.version, state.before = g.Version, before
	state.unobserved = append(state.unobserved[:0], g.Unobserved...)
	state.copyComponent(c)
	return state
}

// copyComponent reuses the state's memory. The term, the targets and the
// handover, which the view modifies in place, are copied deeply.
func (s *componentState) copyComponent(src *view.Component) {
	dst := &s.component
	targets, handover := dst.Targets, dst.Handover
	*dst = *src

	if src.Term != nil {
		s.term, dst.Term = *src.Term, &s.term
	}
	if src.Targets != nil {
		dst.Targets = copyTargets(targets, src.Targets)
	}
	if src.Handover != nil {
		if handover == nil {
			handover = &view.Handover{}
		}
		*handover = *src.Handover
		handover.Stopping = slices.Clone(src.Handover.Stopping)
		handover.Overlaps = slices.Clone(src.Handover.Overlaps)
		handover.Interruptions = slices.Clone(src.Handover.Interruptions)
		if handover.Vacancy != nil {
			s.vacancy, handover.Vacancy = *handover.Vacancy, &s.vacancy
		}
		dst.Handover = handover
	}
}

// copyTargets makes dst a deep copy of src and returns it. If dst is nil, a new
// map is allocated.
func copyTargets(dst, src map[string]*view.Target) map[string]*view.Target {
	if dst == nil {
		dst = make(map[string]*view.Target, len(src))
	}
	for name, t := range src {
		target := dst[name]
		if target == nil {
			target = &view.Target{}
			dst[name] = target
		}
		*target = *t
		target.Drifts = slices.Clone(t.Drifts)
	}

	// Drop the targets that are left over from the map's previous use.
	if len(dst) > len(src) {
		maps.DeleteFunc(dst, func(name string, _ *view.Target) bool { return src[name] == nil })
	}
	return dst
}

// rewind undoes the records that a valid decision may not have seen, newest first, and yields after each. They are
// those since the last one that raised the group's version or, in a batch, since the one that the decision has seen.
// c is nil for a decision on the group. The view is restored when the loop ends.
func (rs *recentStates) rewind(g *view.Group, c *view.Component, seen uint64) iter.Seq[*componentState] {
	return func(yield func(*componentState) bool) {
		var undone []*componentState
		newest := rs.nextWriteIndex + len(rs.states) - 1
		for age := range rs.states {
			state := &rs.states[(newest-age)%len(rs.states)]
			if !state.mayBeInputOf(g, c, seen) {
				continue
			}
			state.swap(g)
			if undone = append(undone, state); !yield(state) {
				break
			}
		}
		for _, state := range slices.Backward(undone) {
			state.swap(g)
		}
	}
}

func (s *componentState) mayBeInputOf(g *view.Group, c *view.Component, seen uint64) bool {
	if s.group != g.Name {
		return false
	}
	if name := s.component.Name; name != "" && (c == nil || name != c.Name) {
		return c == nil && s.version == g.Version // a group's rules read all components
	}
	return s.version == g.Version || (seen != 0 && s.before > seen)
}

// swap exchanges the saved state with that of the view.
func (s *componentState) swap(g *view.Group) {
	g.Unobserved, s.unobserved = s.unobserved, g.Unobserved
	if c := g.Components[s.component.Name]; c != nil {
		*c, s.component = s.component, *c
	}
	if s.candidate != nil && g.Candidates[s.candidate.Name] != nil {
		k := g.Candidates[s.candidate.Name]
		k.Absence, s.candidate.Absence = s.candidate.Absence, k.Absence
	}
}
