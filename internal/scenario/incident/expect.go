package incident

import (
	"maps"
	"slices"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// pushRetryTolerance is the time by which a repeated push may succeed later
// than in the journal, because the waits between attempts are random.
const pushRetryTolerance = time.Minute

// flushExpectation turns the projector's recent output into an expect step.
//
// While the translator reads the journal, it collects the decisions and pushes
// that follow an input event. Before the next input, this step asserts that a
// run of the scenario has produced the same:
//
//	expect:
//	  decisions: [{grant: {candidate: b}}]
//	  view: {web: {phase: granted, candidate: b}}
//
// next is the time of that next input. If nothing was collected, no step is
// added.
func (t *translator) flushExpectation(next time.Time) {
	if len(t.pendingDecisions) == 0 && t.verdict == "" && len(t.pushedEntries) == 0 {
		return
	}

	// Advance the clock to the last change, so that the run has made it too. A
	// retried push gets extra time, but not beyond the next input.
	until := t.lastChangeTime
	if t.pushWasRetried {
		until = max(until, min(until+pushRetryTolerance, next.Sub(t.startTime)))
	}
	until += t.expectationDelays[t.lastSequence]
	if until > t.clock {
		t.advanceClock(t.startTime.Add(until))
	}
	t.addExpectation()
}

// addExpectation adds an expectation for the changes since the last one, at the
// current time.
func (t *translator) addExpectation() {
	t.pushWasRetried = false

	var e yamlMap
	if t.verdict != "" {
		e = append(e, yamlField{"verdict", string(t.verdict)})
	}
	e = append(e, yamlField{"decisions", decisionList(t.pendingDecisions)})
	e = t.expectView(e, slices.Sorted(maps.Keys(t.changedComponents)), false)
	e = t.expectTargets(e)
	if t.alertsChanged {
		e = append(e, yamlField{"alerts", t.activeAlerts()})
	}

	t.steps = append(t.steps, step{
		verb:           "expect",
		expectedValues: e,
		sequence:       t.lastSequence,
		decisions:      t.pendingDecisions,
		at:             t.clock,
	})

	t.verdict = ""
	t.pendingDecisions = nil
	t.alertsChanged = false
	t.lastChangeTime = 0
	clear(t.changedComponents)
	clear(t.pushedEntries)
}

// expectView appends the expected state of the components to e.
func (t *translator) expectView(e yamlMap, components []string, final bool) yamlMap {
	g := t.view.Group(t.group)
	if g == nil || len(components) == 0 {
		return e
	}

	var views yamlMap
	for _, name := range components {
		if c := g.Components[name]; c != nil {
			views = append(views, yamlField{name, t.expectedComponentState(g, c, final)})
		}
	}
	if len(views) == 0 {
		return e
	}
	return append(e, yamlField{"view", views})
}

// expectedComponentState returns the expected state of c. To keep the file
// short, only the final expectation includes the intent and the anomalies.
func (t *translator) expectedComponentState(g *view.Group, c *view.Component, final bool) yamlMap {
	o := yamlMap{{"phase", c.Phase()}}
	if c.Term != nil {
		o = append(o, yamlField{"candidate", c.Term.Candidate})
		if y := c.Term.Yield; y != nil {
			o = append(o, yamlField{"yield", yamlMap{{"to", y.To}}})
		}
	}
	if !final {
		return o
	}

	if l := c.Leader(); l == nil {
		o = append(o, yamlField{"intent", "none"})
	} else {
		o = append(o, yamlField{"intent", t.expectEntry(g, c, l)})
	}

	var names []string
	for _, a := range slices.Concat(c.Anomalies, g.Anomalies) {
		names = append(names, a.Name)
	}
	if t.startsMidJournal {
		return o // a run has no anomalies from before the range
	}
	return append(o, yamlField{"anomalies", sortedSet(names)})
}

// expectEntry returns those values of a leader info that are the same in every
// run. In a managed election the sessions are different.
func (t *translator) expectEntry(g *view.Group, c *view.Component, l *journal.LeaderInfo) yamlMap {
	o := yamlMap{{"address", l.Address}}
	session := l.Session
	if g.Policy.Election == policy.Managed {
		session = t.sessionNames[sessionKey{c.Name, l.Session}]
	}
	if session != "" {
		o = append(yamlMap{{"session", session}}, o...)
	}
	return o
}

// expectTargets appends to e the entries that were pushed since the last
// expectation.
func (t *translator) expectTargets(e yamlMap) yamlMap {
	g := t.view.Group(t.group)
	if len(t.pushedEntries) == 0 || g == nil {
		return e
	}

	var targets yamlMap
	for _, target := range slices.Sorted(maps.Keys(t.pushedEntries)) {
		var entries yamlMap
		for _, name := range slices.Sorted(maps.Keys(t.pushedEntries[target])) {
			entry := t.targetStates[target].entries[name]
			if entry == nil || g.Components[name] == nil {
				entries = append(entries, yamlField{name, "absent"})
				continue
			}
			entries = append(entries, yamlField{name, t.expectEntry(g, g.Components[name], entry)})
		}
		targets = append(targets, yamlField{target, entries})
	}
	return append(e, yamlField{"target", targets})
}

// activeAlerts returns the names of the alerts that are raised for the group or
// any of its components.
func (t *translator) activeAlerts() yamlList {
	g := t.view.Group(t.group)
	if g == nil {
		return yamlList{}
	}

	var names []string
	for _, a := range g.Alerts {
		names = append(names, a.Name)
	}
	for _, c := range g.Components {
		for _, a := range c.Alerts {
			names = append(names, a.Name)
		}
	}
	return sortedSet(names)
}

// sortedSet sorts names in place and returns them without duplicates.
func sortedSet(names []string) yamlList {
	slices.Sort(names)
	set := yamlList{}
	for _, name := range slices.Compact(names) {
		set = append(set, name)
	}
	return set
}

// finish adds the final expectation, which covers the full state of the group
// rather than the latest changes.
func (t *translator) finish() {
	t.flushAndAdvanceClock(t.records[len(t.records)-1].Time)
	g := t.view.Group(t.group)
	if g == nil {
		return
	}

	for _, spec := range t.targets {
		for name, c := range g.Components {
			if c.Intent != nil && spec.Shows(name) && t.isKnownInSync(spec.Name, name) {
				t.markEntryPushed(spec.Name, name)
			}
		}
	}

	e := yamlMap{{"decisions", yamlList{}}}
	e = t.expectView(e, slices.Sorted(maps.Keys(g.Components)), true)
	e = append(t.expectTargets(e), yamlField{"alerts", t.activeAlerts()})
	t.steps = append(t.steps, step{
		verb:           "expect",
		expectedValues: e,
		sequence:       t.lastSequence,
		at:             t.clock,
	})
}

// isKnownInSync reports whether the records so far prove that a target shows
// the current leader of a component. Only then can a run be expected to show
// it.
func (t *translator) isKnownInSync(target, component string) bool {
	c := t.view.Group(t.group).Components[component]
	return c.Targets[target] != nil && c.Targets[target].State == view.InSync &&
		t.targetStates[target].entries[component].Equal(c.Leader())
}

// expectedDecisionFields returns the expected values of a decision. They
// include the component if it is not clear from the session.
func (t *translator) expectedDecisionFields(r *journal.Record) yamlMap {
	session := journal.SessionOf(r.Event.Data)
	if t.view.Group(t.group).Policy.Election == policy.Managed {
		session = t.sessionNames[sessionKey{r.Event.Component, session}]
	}

	o := decisionFields(r.Event.Data, session)
	namesSession := len(o) > 0 && o[0].key == "session"
	if !t.hasSeveralComponents || namesSession {
		return o
	}
	return append(yamlMap{}.addIfSet("component", r.Event.Component), o...)
}

// decisionFields returns those fields of a decision that are the same in every
// run.
func decisionFields(data journal.Data, session string) yamlMap {
	switch d := data.(type) {
	case *journal.Yield:
		return yamlMap{}.addIfSet("session", session).addIfSet("to", d.To)
	case *journal.Hold:
		return yamlMap{}.addIfSet("session", session)
	case *journal.Grant:
		return yamlMap{{"candidate", d.Candidate}}
	case *journal.Revoke:
		return yamlMap{}.addIfSet("session", session).addIfSet("reason", d.Reason)
	case *journal.Stale:
		return yamlMap{{"candidate", d.Candidate}}
	case *journal.Alert:
		return yamlMap{{"name", d.Name}}
	case *journal.Clear:
		return yamlMap{{"name", d.Name}}
	}
	return yamlMap{}
}

// decisionMatchKey returns the key that pairs a decision in the journal with
// one in a run. It excludes the session, which a run may generate anew.
func decisionMatchKey(r *journal.Record) string {
	fields := decisionFields(r.Event.Data, "")
	return r.Event.Data.Kind() + " " + r.Event.Component + formatInlineYAML(fields)
}

// decisionList returns the expected values of several decisions.
func decisionList(decided []decision) yamlList {
	all := yamlList{}
	for _, d := range decided {
		all = append(all, d.expectedFields)
	}
	return all
}
