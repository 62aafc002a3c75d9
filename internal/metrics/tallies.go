package metrics

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/service"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// Tallies keeps running totals for each target (a place where a group's
// leaders are published), such as the number of components that are out of sync
// in it.
//
// /readyz and /metrics need these totals, and must be fast however many
// components there are. So each record updates the totals incrementally: a
// tally remembers the amounts that each component has contributed, subtracts
// them, and adds the new ones. mu guards all tallies.
type Tallies struct {
	mu     sync.Mutex
	groups map[string]map[string]*targetTally // by group and target
}

// newTargetTallies sums up the targets in the initial view.
func newTargetTallies(v *view.View) *Tallies {
	t := &Tallies{groups: map[string]map[string]*targetTally{}}
	for _, g := range v.Groups() {
		t.addGroup(g)
	}
	return t
}

// recordApplied updates the targets that a record may have changed. The
// projector calls it for each record, with the view locked.
func (t *Tallies) recordApplied(r *journal.Record, result view.Result) {
	if result.Group == nil {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()

	if result.Group.IsDelisted() {
		delete(t.groups, result.Group.Name)
	}
	if _, ok := r.Event.Data.(*journal.Policy); ok {
		t.addGroup(result.Group) // it may have changed the targets
		return
	}
	if result.Component != nil {
		t.update(result.Group, result.Component)
	}
	for _, c := range result.Concerned {
		t.update(result.Group, c)
	}
}

// addGroup rebuilds the tallies of a group from scratch.
func (t *Tallies) addGroup(g *view.Group) {
	targets := make(map[string]*targetTally, len(g.Targets))
	for i := range g.Targets {
		targets[g.Targets[i].Name] = &targetTally{
			kind:                   g.Targets[i].Kind,
			isKeptInSync:           g.KeepsInSync(&g.Targets[i]),
			componentsByState:      map[string]int{},
			componentContributions: map[string]componentTargetStats{},
			outOfSyncEntries:       map[string]outOfSyncEntry{},
		}
	}
	t.groups[g.Name] = targets
	for _, c := range g.Components {
		t.update(g, c)
	}
}

// update refreshes the contribution of c to the totals of each target of its
// group.
func (t *Tallies) update(g *view.Group, c *view.Component) {
	for name, tally := range t.groups[g.Name] {
		if c.IsDelisted() {
			tally.remove(c.Name)
		} else if target := c.Targets[name]; target != nil {
			tally.update(c, target)
		}
	}
}

// OutOfSync counts the pairs of target and component in each bad state.
func (t *Tallies) OutOfSync() (failing, drifted, unclear int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, targets := range t.groups {
		for _, tally := range targets {
			failing += tally.componentsByState[view.Failing]
			drifted += tally.componentsByState[view.Drifted]
			unclear += tally.componentsByState[view.Unclear]
		}
	}
	return failing, drifted, unclear
}

// targetTally has the sums over the components of one target.
type targetTally struct {
	kind              string
	isKeptInSync      bool           // false if the target is only observed
	componentsByState map[string]int // number of components in each state
	drifts            int            // changes by somebody other than journald
	pushedSequence    uint64         // highest journal sequence written
	revision          uint64         // highest revision of the backend

	componentContributions map[string]componentTargetStats // by component
	outOfSyncEntries       map[string]outOfSyncEntry       // of the components that are out of sync
}

// componentTargetStats is the contribution of one component to a tally.
type componentTargetStats struct {
	state                    string // empty if unknown, or if there is nothing to publish
	drifts                   int32
	pushedSequence, revision uint64
}

// outOfSyncEntry is the state of a component that is out of sync.
type outOfSyncEntry struct {
	pushAttempts             int
	failedAt, outOfSyncSince time.Time
}

// remove takes a component out. Its drifts stay, since they are a counter.
func (t *targetTally) remove(component string) {
	t.componentsByState[t.componentContributions[component].state]--
	delete(t.componentContributions, component)
	delete(t.outOfSyncEntries, component)
}

// update replaces a component's contribution to the totals of the target.
func (t *targetTally) update(c *view.Component, target *view.Target) {
	before := t.componentContributions[c.Name]
	after := componentTargetStats{revision: target.Revision}
	delete(t.outOfSyncEntries, c.Name)
	switch {
	case !t.isKeptInSync:
		after.state = target.State
	case c.Intent != nil:
		after.state = cmp.Or(target.State, view.Pending)
		after.drifts = int32(target.DriftTotal) //nolint:gosec // a count
		after.pushedSequence = target.Pushed
		if after.state != view.InSync {
			t.outOfSyncEntries[c.Name] = outOfSyncEntry{
				pushAttempts:   target.Attempts,
				failedAt:       target.FailedAt,
				outOfSyncSince: target.OutSince,
			}
		}
	}
	if after == before {
		return
	}

	t.componentContributions[c.Name] = after
	t.componentsByState[before.state]--
	t.componentsByState[after.state]++
	t.drifts += int(after.drifts - before.drifts)

	// A maximum cannot be lowered incrementally. If a value has gone down, as
	// after a backend was restored from a backup, recompute it from all
	// components.
	if before.pushedSequence > after.pushedSequence || before.revision > after.revision {
		t.pushedSequence, t.revision = 0, 0
		for _, share := range t.componentContributions {
			t.pushedSequence = max(t.pushedSequence, share.pushedSequence)
			t.revision = max(t.revision, share.revision)
		}
	}
	t.pushedSequence = max(t.pushedSequence, after.pushedSequence)
	t.revision = max(t.revision, after.revision)
}

// Summaries sums up the targets of the groups in a part by their name and kind.
func (t *Tallies) Summaries(part *service.Part, isKnown bool) []api.TargetSummary {
	type key struct{ name, kind string }
	sums := map[key]api.TargetSummary{}
	isWritten := map[key]bool{}
	t.mu.Lock()
	defer t.mu.Unlock()
	for group, targets := range t.groups {
		if !part.Has(group, "") {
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
