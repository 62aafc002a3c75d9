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
	component view.Component // without a name if the record concerns the group's observers

	unobserved []view.Interruption // of the group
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

func (rs *recentStates) save(g *view.Group, c *view.Component, before uint64) {
	if len(rs.states) < maxRecentStates {
		rs.states = append(rs.states, componentState{})
	}
	state := &rs.states[rs.nextWriteIndex]
	rs.nextWriteIndex = (rs.nextWriteIndex + 1) % maxRecentStates

	state.group = g.Name
	state.version, state.before = g.Version, before
	state.unobserved = append(state.unobserved[:0], g.Unobserved...)
	state.copyComponent(c)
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

// find returns the saved states of a component and its group, newest first, since the last
// record that raised the group's version or, in a batch, the one that it has seen.
// A decision that is still valid may have been made on any of them.
func (rs *recentStates) find(g *view.Group, c *view.Component, seen uint64) iter.Seq2[*view.Group, *view.Component] {
	return func(yield func(*view.Group, *view.Component) bool) {
		group, component := *g, c
		newest := rs.nextWriteIndex + len(rs.states) - 1
		for age := range rs.states {
			state := &rs.states[(newest-age)%len(rs.states)]
			isCurrent := state.version == g.Version || (seen != 0 && state.before > seen)
			isOwn := c != nil && state.component.Name == c.Name
			if state.group != g.Name || !isCurrent || (!isOwn && state.component.Name != "") {
				continue
			}
			if group.Unobserved = state.unobserved; isOwn {
				component = &state.component
			}
			if !yield(&group, component) {
				return
			}
		}
	}
}
