package timeline

import (
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// forgottenLaneEntries is the number of entries that take as much memory as a lane.
const forgottenLaneEntries = 16

// noteForgotten marks the lanes of what a record removes from the view, or brings back.
func (x *Index) noteForgotten(r *journal.Record, result view.Result) {
	if result.Group.Forgot == 0 && !result.Group.IsForgotten() {
		return
	}
	note := func(component string, isForgotten bool) {
		l := x.lanes[componentKey{result.Group.Name, component}]
		switch {
		case l != nil && isForgotten && l.forgotten == 0:
			l.forgotten = r.Sequence
			x.entryCount += forgottenLaneEntries
		case l != nil && !isForgotten && l.forgotten != 0:
			l.forgotten = 0
			x.entryCount -= forgottenLaneEntries
		}
	}
	note("", result.Group.IsForgotten())
	for _, c := range result.Concerned {
		note(c.Name, c.IsForgotten())
	}
}

// Components returns empty reports for the components of the index, also for those that
// the view has forgotten. An empty name selects all.
func (x *Index) Components(group, component string) (components []api.ComponentReport) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	for key := range x.lanes {
		if key.component != "" && (group == "" || key.group == group) && (component == "" || key.component == component) {
			components = append(components, api.ComponentReport{Group: key.group, Component: key.component})
		}
	}
	return components
}
