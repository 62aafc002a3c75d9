package scenario

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/leadership-journal/journald/internal/lib/nearest"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// expectation is the value of an expect step, the assertion of a scenario:
//
//	expect:
//	  view:    {rest: {phase: granted, session: S2}}
//	  target:  {cm: {rest: {session: S1}}}
//	  without: [push]
//
// Matching is partial: anything that the step doesn't mention is not compared.
// Values are compared as text, so their YAML types don't matter.
type expectation struct {
	// Verdict is the result of applying the last event of the file.
	Verdict string `json:"verdict"`

	// View is the state that follows from the journal, by component.
	View map[string]fields `json:"view"`

	// Target is the content of the backends, by target and component.
	Target map[string]fields `json:"target"`

	// Decisions lists all decisions since the last expect step, in order.
	Decisions *list[decision] `json:"decisions"`

	// Without lists kinds of decisions that must not have been made since then.
	// The kind "push" forbids writes to targets.
	Without []string `json:"without"`

	// Alerts lists the names of all active alerts.
	Alerts *list[string] `json:"alerts"`
}

// decision maps the kind of a decision, its only key, to its fields. An example
// is {yield: {to: b}}.
type decision = map[string]map[string]any

// fields are the expected fields of a component or target. The file's word
// "none" decodes to nil, which means that there must be no leader.
type fields map[string]any

func (f *fields) UnmarshalJSON(b []byte) error {
	if isNone(scalar(b)) {
		*f = nil
		return nil
	}
	return json.Unmarshal(b, (*map[string]any)(f))
}

// list is a complete list of expected values. The words for "none" mean an
// empty list.
type list[T any] []T

func (l *list[T]) UnmarshalJSON(b []byte) error {
	if isNone(scalar(b)) {
		*l = nil
		return nil
	}
	return json.Unmarshal(b, (*[]T)(l))
}

// isNone reports whether a word in the file means that something must not
// exist.
func isNone(word string) bool { return slices.Contains([]string{"none", "absent", "null"}, word) }

// expect compares the actual state with an expectation. The error lists all
// differences.
func (w *world) expect(value jsontext.Value) error {
	var e expectation
	if err := decodeStrict("expect", value, &e); err != nil {
		return err
	}

	d := &diff{sessions: w.sessions}
	if e.Verdict != "" {
		if w.lastFileEvent < 0 {
			return errors.New("verdict: there was no event yet")
		}
		d.verdict(e.Verdict, w.verdicts[w.lastFileEvent])
	}
	for _, name := range sortedKeys(e.View) {
		if err := d.component(name, e.View[name], w.component(name), w.view.Group(group)); err != nil {
			return err
		}
	}
	for _, name := range sortedKeys(e.Target) {
		if err := w.expectTarget(d, name, e.Target[name]); err != nil {
			return err
		}
	}
	if err := w.expectDecisions(d, &e); err != nil {
		return err
	}
	if e.Alerts != nil {
		d.compare("alerts", formatNames(*e.Alerts), formatNames(w.alerts()))
	}

	// The next expect step sees only the decisions and writes after this one.
	w.lastExpect = len(w.log.Records)
	w.writeAttempts = 0
	return mismatch(d.lines)
}

// component returns a component of the view, or an empty one if no record has
// mentioned it yet.
func (w *world) component(name string) *view.Component {
	if g := w.view.Group(group); g != nil && g.Components[name] != nil {
		return g.Components[name]
	}
	return &view.Component{Name: name}
}

// diff collects the differences between the actual state and an expectation.
type diff struct {
	lines    []string
	sessions *sessions
}

// compare records a difference at path, unless want and got are equal.
func (d *diff) compare(path, want, got string) {
	if want != got {
		d.lines = append(d.lines,
			fmt.Sprintf("  %s\n    expected %s\n    got      %s", path, want, got))
	}
}

func (d *diff) verdict(want string, got view.Result) {
	text := string(got.Verdict)
	if want != text && got.Reason != "" {
		text += " (" + got.Reason + ")"
	}
	d.compare("verdict", want, text)
}

// component compares the state of a component with want. It returns an error
// only if want names an unknown field.
func (d *diff) component(name string, want fields, c *view.Component, g *view.Group) error {
	got := map[string]any{
		"phase":     c.Phase(),
		"candidate": "none",
		"session":   "none",
		"intent":    nil,
		"ready":     "unknown",
		"yield":     nil,
		"anomalies": anomalies(c, g),
	}
	if t := c.Term; t != nil {
		got["candidate"] = t.Candidate
		got["session"] = d.sessions.nameOf(name, t.Session)
		if t.Ready != "" {
			got["ready"] = t.Ready
		}
		if t.Yield != nil {
			got["yield"] = map[string]any{"to": t.Yield.To, "reason": t.Yield.Reason}
		}
	}
	if l := c.Leader(); l != nil {
		got["intent"] = d.entryFields(name, l)
	}

	if want == nil {
		want = fields{"phase": "vacant", "intent": nil}
	}
	for _, field := range sortedKeys(want) {
		actual, ok := got[field]
		if !ok {
			return fmt.Errorf("view: %s: %q is not a field%s",
				name, field, nearest.Hint(field, sortedKeys(got)))
		}
		d.value("view: "+name+": "+field, want[field], actual)
	}
	return nil
}

// value compares got with want. A map matches if the expected keys match. A
// list matches if it contains all expected names, except that an empty list
// requires that there are none.
func (d *diff) value(path string, want, got any) {
	switch expected := want.(type) {
	case map[string]any:
		actual, _ := got.(map[string]any)
		if actual == nil {
			d.compare(path, fmt.Sprint(expected), "none")
			return
		}
		for _, key := range sortedKeys(expected) {
			d.field(path+"."+key, key, expected[key], actual)
		}
	case []any:
		names, _ := got.([]string)
		for _, name := range expected {
			if !slices.Contains(names, fmt.Sprint(name)) {
				d.compare(path, fmt.Sprint(expected), format(got))
				return
			}
		}
		if len(expected) == 0 {
			d.compare(path, "none", format(got))
		}
	default:
		d.compare(path, format(want), format(got))
	}
}

// field compares one field. If the expected value is empty, the field may be
// missing.
func (d *diff) field(path, name string, want any, all map[string]any) {
	got, ok := all[name]
	if gotText := format(got); format(want) != gotText {
		if !ok {
			gotText += nearest.Hint(name, sortedKeys(all))
		}
		d.compare(path, format(want), gotText)
	}
}

// format returns a value as text. All forms of a missing value give the same
// word.
func format(value any) string {
	if names, ok := value.([]string); ok {
		return formatNames(names)
	}
	if s := fmt.Sprint(value); value != nil && !isNone(s) {
		return s
	}
	return "none"
}

// anomalies returns the names of the anomalies of a component and its group.
func anomalies(c *view.Component, g *view.Group) []string {
	var names []string
	for _, a := range c.Anomalies {
		names = append(names, a.Name)
	}
	if g != nil {
		for _, a := range g.Anomalies {
			names = append(names, a.Name)
		}
	}
	return names
}

// entryFields returns the fields of a leader info, with the session name from
// the file.
func (d *diff) entryFields(component string, l *journal.LeaderInfo) map[string]any {
	return map[string]any{
		"session":   d.sessions.nameOf(component, l.Session),
		"address":   l.Address,
		"candidate": l.Candidate,
	}
}

// expectTarget reads a target from its backend and compares its entries with
// want. If want is nil, the target must have no entry for any component.
func (w *world) expectTarget(d *diff, name string, want fields) error {
	o := w.objects[name]
	if o == nil {
		return w.noTarget(name)
	}
	if want == nil {
		want = fields{}
		for _, component := range w.scenario.names {
			want[component] = nil
		}
	}

	for _, component := range sortedKeys(want) {
		state, err := o.backend.Show(w.ctx, component)
		if err != nil {
			return err
		}
		path := "target: " + name + ": " + component
		entry := state.Entries[component]
		if wantFields, ok := want[component].(map[string]any); ok && entry != nil {
			d.value(path, wantFields, d.entryFields(component, entry))
			continue
		}

		// The entry is missing, or is expected to be.
		got := "absent"
		if entry != nil {
			got = fmt.Sprint(d.entryFields(component, entry))
		}
		expected := format(want[component])
		if expected == "none" {
			expected = "absent"
		}
		d.compare(path, expected, got)
	}
	return nil
}

// decisionKinds returns the kinds of events that an expect step treats as
// decisions.
func decisionKinds() []string {
	return []string{"yield", "hold", "grant", "revoke", "stale", "alert", "clear", "forget"}
}

// expectDecisions checks e.Without and e.Decisions.
func (w *world) expectDecisions(d *diff, e *expectation) error {
	made, kinds := w.decisionsSinceExpect()
	for _, kind := range e.Without {
		if kind == "push" {
			if w.writeAttempts > 0 {
				d.compare("without push", "no write", fmt.Sprintf("writes: %d", w.writeAttempts))
			}
			continue
		}
		if !slices.Contains(decisionKinds(), kind) {
			return fmt.Errorf("without: %q is none of %q or push", kind, decisionKinds())
		}
		if slices.Contains(kinds, kind) {
			d.compare("without "+kind, "none", strings.Join(formatDecisions(made), ", "))
		}
	}

	if e.Decisions == nil {
		return nil
	}
	expected := *e.Decisions
	if len(expected) != len(made) {
		want := strings.Join(formatDecisions(expected), ", ")
		got := strings.Join(formatDecisions(made), ", ")
		d.compare("decisions", cmp.Or(want, "none"), cmp.Or(got, "none"))
		return nil
	}

	for i, want := range expected {
		for kind, fields := range want {
			got, ok := made[i][kind]
			if !ok {
				path := fmt.Sprintf("decision %d", i+1)
				d.compare(path, formatDecisions(expected)[i], formatDecisions(made)[i])
				continue
			}
			for _, field := range sortedKeys(fields) {
				d.field(fmt.Sprintf("decision %d: %s.%s", i+1, kind, field), field, fields[field], got)
			}
		}
	}
	return nil
}

// decisionsSinceExpect returns the decisions since the last expect step, in the
// notation of the file. It skips void ones, which were outdated when they
// reached the journal.
func (w *world) decisionsSinceExpect() (made []decision, kinds []string) {
	for i := w.lastExpect; i < len(w.log.Records); i++ {
		r := &w.log.Records[i]
		if r.Err != nil || r.Event.Role() != journal.RoleProjector ||
			w.verdicts[i].Verdict == view.Void {
			continue
		}
		kind := r.Event.Data.Kind()
		if !slices.Contains(decisionKinds(), kind) {
			continue
		}

		fields := map[string]any{}
		if err := json.Unmarshal(mustJSON(r.Event.Data), &fields); err != nil {
			continue // no error is possible: the text was encoded just now
		}
		if r.Event.Component != "" {
			fields["component"] = r.Event.Component
		}
		if s, ok := fields["session"].(string); ok {
			fields["session"] = w.sessions.nameOf(r.Event.Component, s)
		}
		made = append(made, decision{kind: fields})
		kinds = append(kinds, kind)
	}
	return made, kinds
}

// formatDecisions describes each decision by its kind and main fields.
func formatDecisions(list []decision) []string {
	var all []string
	for _, m := range list {
		for kind, fields := range m {
			var parts []string
			for _, f := range []string{"component", "session", "candidate", "to", "name", "reason"} {
				if v, ok := fields[f]; ok {
					parts = append(parts, f+": "+fmt.Sprint(v))
				}
			}
			all = append(all, kind+"{"+strings.Join(parts, ", ")+"}")
		}
	}
	return all
}

// alerts returns the names of the active alerts of the group and its
// components.
func (w *world) alerts() []string {
	var names []string
	g := w.view.Group(group)
	if g == nil {
		return nil
	}
	for _, a := range g.Alerts {
		names = append(names, a.Name)
	}
	for _, c := range g.Components {
		for _, a := range c.Alerts {
			names = append(names, a.Name)
		}
	}
	return names
}

// formatNames returns a set of names as text.
func formatNames(names []string) string {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if len(names) == 0 {
		return "none"
	}
	return "[" + strings.Join(names, " ") + "]"
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }
