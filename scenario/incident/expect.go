package incident

import (
	"maps"
	"slices"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// retryTolerance is the time by which a repeated push may succeed later than in
// the journal, because the waits between attempts are random.
const retryTolerance = time.Minute

// flush turns the projector's recent output into an expect step.
//
// While the translator reads the journal, it collects the decisions and pushes
// that follow an input event. Before the next input, flush asserts that a run
// of the scenario has produced the same:
//
//	expect:
//	  decisions: [{grant: {candidate: b}}]
//	  view: {web: {phase: granted, candidate: b}}
//
// next is the time of that next input. If nothing was collected, flush does
// nothing.
func (t *translator) flush(next time.Time) {
	if len(t.decided) == 0 && t.verdict == "" && len(t.written) == 0 {
		return
	}

	// Advance the clock to the last change, so that the run has made it too. A
	// retried push gets extra time, but not beyond the next input.
	until := t.lastChange
	if t.wasRetried {
		until = max(until, min(until+retryTolerance, next.Sub(t.start)))
	}
	until += t.delays[t.lastSequence]
	if until > t.clock {
		t.advance(t.start.Add(until))
	}
	t.expect()
}

// expect adds an expectation for the changes since the last one, at the current
// time.
func (t *translator) expect() {
	t.wasRetried = false

	var e object
	if t.verdict != "" {
		e = append(e, field{"verdict", string(t.verdict)})
	}
	e = append(e, field{"decisions", decisionList(t.decided)})
	e = t.expectView(e, slices.Sorted(maps.Keys(t.changed)), false)
	e = t.expectTargets(e)
	if t.hasAlerts {
		e = append(e, field{"alerts", t.activeAlerts()})
	}

	t.steps = append(t.steps, step{
		verb:      "expect",
		expect:    e,
		sequence:  t.lastSequence,
		decisions: t.decided,
		at:        t.clock,
	})

	t.verdict = ""
	t.decided = nil
	t.hasAlerts = false
	t.lastChange = 0
	clear(t.changed)
	clear(t.written)
}

// expectView appends the expected state of the components to e.
func (t *translator) expectView(e object, components []string, final bool) object {
	g := t.view.Group(t.group)
	if g == nil || len(components) == 0 {
		return e
	}

	var views object
	for _, name := range components {
		if c := g.Components[name]; c != nil {
			views = append(views, field{name, t.stateOf(g, c, final)})
		}
	}
	if len(views) == 0 {
		return e
	}
	return append(e, field{"view", views})
}

// stateOf returns the expected state of c. To keep the file short, only the
// final expectation includes the intent and the anomalies.
func (t *translator) stateOf(g *view.Group, c *view.Component, final bool) object {
	o := object{{"phase", c.Phase()}}
	if c.Term != nil {
		o = append(o, field{"candidate", c.Term.Candidate})
		if y := c.Term.Yield; y != nil {
			o = append(o, field{"yield", object{{"to", y.To}}})
		}
	}
	if !final {
		return o
	}

	if l := c.Leader(); l == nil {
		o = append(o, field{"intent", "none"})
	} else {
		o = append(o, field{"intent", t.expectEntry(g, c, l)})
	}

	var names []string
	for _, a := range slices.Concat(c.Anomalies, g.Anomalies) {
		names = append(names, a.Name)
	}
	if t.startsLater {
		return o // a run has no anomalies from before the range
	}
	return append(o, field{"anomalies", sortedSet(names)})
}

// expectEntry returns those values of a leader info that are the same in every
// run. In a managed election the sessions are different.
func (t *translator) expectEntry(g *view.Group, c *view.Component, l *journal.LeaderInfo) object {
	o := object{{"address", l.Address}}
	session := l.Session
	if g.Policy.Election == policy.Managed {
		session = t.sessionNames[sessionKey{c.Name, l.Session}]
	}
	if session != "" {
		o = append(object{{"session", session}}, o...)
	}
	return o
}

// expectTargets appends to e the entries that were pushed since the last
// expectation.
func (t *translator) expectTargets(e object) object {
	g := t.view.Group(t.group)
	if len(t.written) == 0 || g == nil {
		return e
	}

	var targets object
	for _, target := range slices.Sorted(maps.Keys(t.written)) {
		var entries object
		for _, name := range slices.Sorted(maps.Keys(t.written[target])) {
			entry := t.targetStates[target].entries[name]
			if entry == nil || g.Components[name] == nil {
				entries = append(entries, field{name, "absent"})
				continue
			}
			entries = append(entries, field{name, t.expectEntry(g, g.Components[name], entry)})
		}
		targets = append(targets, field{target, entries})
	}
	return append(e, field{"target", targets})
}

// activeAlerts returns the names of the alerts that are raised for the group or
// any of its components.
func (t *translator) activeAlerts() list {
	g := t.view.Group(t.group)
	if g == nil {
		return list{}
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
func sortedSet(names []string) list {
	slices.Sort(names)
	set := list{}
	for _, name := range slices.Compact(names) {
		set = append(set, name)
	}
	return set
}

// finish adds the final expectation, which covers the full state of the group
// rather than the latest changes.
func (t *translator) finish() {
	t.moveTo(t.records[len(t.records)-1].Time)
	g := t.view.Group(t.group)
	if g == nil {
		return
	}

	for _, spec := range t.targets {
		for name, c := range g.Components {
			if c.Intent != nil && spec.Shows(name) && t.isKnown(spec.Name, name) {
				t.markWritten(spec.Name, name)
			}
		}
	}

	e := object{{"decisions", list{}}}
	e = t.expectView(e, slices.Sorted(maps.Keys(g.Components)), true)
	e = append(t.expectTargets(e), field{"alerts", t.activeAlerts()})
	t.steps = append(t.steps, step{
		verb:     "expect",
		expect:   e,
		sequence: t.lastSequence,
		at:       t.clock,
	})
}

// isKnown reports whether the records so far prove that a target shows the
// current leader of a component. Only then can a run be expected to show it.
func (t *translator) isKnown(target, component string) bool {
	c := t.view.Group(t.group).Components[component]
	return c.Targets[target] != nil && c.Targets[target].State == view.InSync &&
		t.targetStates[target].entries[component].Equal(c.Leader())
}

// decisionValue returns the expected values of a decision. They include the
// component if it is not clear from the session.
func (t *translator) decisionValue(r *journal.Record) object {
	session, _ := sessionOf(r.Event.Data)
	if t.view.Group(t.group).Policy.Election == policy.Managed {
		session = t.sessionNames[sessionKey{r.Event.Component, session}]
	}

	o := decisionFields(r.Event.Data, session)
	namesSession := len(o) > 0 && o[0].key == "session"
	if !t.hasSeveralComponents || namesSession {
		return o
	}
	return append(object{}.addIfSet("component", r.Event.Component), o...)
}

// decisionFields returns those fields of a decision that are the same in every
// run.
func decisionFields(data journal.Data, session string) object {
	switch d := data.(type) {
	case *journal.Yield:
		return object{}.addIfSet("session", session).addIfSet("to", d.To)
	case *journal.Hold:
		return object{}.addIfSet("session", session)
	case *journal.Grant:
		return object{{"candidate", d.Candidate}}
	case *journal.Revoke:
		return object{}.addIfSet("session", session).addIfSet("reason", d.Reason)
	case *journal.Stale:
		return object{{"candidate", d.Candidate}}
	case *journal.Alert:
		return object{{"name", d.Name}}
	case *journal.Clear:
		return object{{"name", d.Name}}
	}
	return object{}
}

// signatureOf returns the key that pairs a decision in the journal with one in
// a run. It excludes the session, which a run may generate anew.
func signatureOf(r *journal.Record) string {
	fields := decisionFields(r.Event.Data, "")
	return r.Event.Data.Kind() + " " + r.Event.Component + formatFlow(fields)
}

// decisionList returns the expected values of several decisions.
func decisionList(decided []decision) list {
	all := list{}
	for _, d := range decided {
		all = append(all, d.value)
	}
	return all
}
