package scenario

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// appendStep appends the event of a step. It first sets the fields that the
// file may leave out.
func (w *world) appendStep(s step) error {
	fields := map[string]jsontext.Value{}
	if err := json.Unmarshal(s.value, &fields); err != nil {
		return errors.New("its value is not a map of fields")
	}
	component := takeField(fields, "component")
	observed, isObserved := fields["observed"]
	delete(fields, "observed")
	if err := w.fillDefaults(s.verb, component, fields); err != nil {
		return err
	}
	text, err := json.Marshal(fields, json.Deterministic(true))
	if err != nil {
		return err
	}
	data, err := journal.DecodeData(s.verb, text, json.RejectUnknownMembers(true))
	if err != nil {
		return err
	}
	event := w.event(sourceOf(data), component, data)
	if isObserved {
		event.Source = "observer/test"
		if event.Time, err = w.timeAgo(observed); err != nil {
			return fmt.Errorf("observed: %w", err)
		}
	}
	w.noteFileEvent()
	if _, err := w.appendEvent(event); err != nil {
		return err
	}
	w.noteJoin(data, w.verdicts[w.lastFileEvent].Verdict)
	return nil
}

// fillDefaults sets the fields that the file may leave out.
func (w *world) fillDefaults(verb, component string, f map[string]jsontext.Value) error {
	for _, field := range []string{"incarnation", "session", "candidate"} { // YAML reads the session 1 as a number
		if v, ok := f[field]; ok && v.Kind() == '0' {
			f[field] = quote(string(v))
		}
	}
	w.substituteSession(component, f)
	switch verb {
	case "join":
		setDefault(f, "components", mustJSON(w.scenario.names))
		setDefault(f, "incarnation", quote("1"))
	case "leave", "health":
		setDefault(f, "incarnation", quote("1"))
		if verb == "health" {
			setDefault(f, "check", quote("disk"))
			setDefault(f, "run", mustJSON(w.nextRun(scalar(f["candidate"]), scalar(f["incarnation"]), scalar(f["check"]))))
		}
	case "confirm":
		setDefault(f, "candidate", quote(w.holderOf(component, scalar(f["session"]))))
		setDefault(f, "attempt", mustJSON(w.nextAttempt(component, scalar(f["session"]))))
	case "retry":
		setDefault(f, "attempt", mustJSON(w.nextAttempt(component, scalar(f["session"]))))
		setDefault(f, "after", quote("1s"))
	case "revoke", "release", "withdraw":
		setDefault(f, "reason", quote("test"))
	case "watch":
		if _, ok := f["since"]; ok {
			return w.fillInterruption(f)
		}
		if observer := takeField(f, "observer"); observer != "" {
			f["target"] = quote(observer)
			setDefault(f, "entry", jsontext.Value("null"))
			return nil
		}
		if component == "" {
			return nil // a gap has no entry
		}
		return w.fillWatch(component, f)
	case "transfer", "exclude", "include", "pause", "resume", "policy":
		setDefault(f, "actor", quote("test"))
		setDefault(f, "reason", quote("test"))
		if v, ok := f["until"]; ok {
			at, err := w.deadline(v)
			if err != nil {
				return err
			}
			f["until"] = mustJSON(at)
		}
	}
	return nil
}

// fillInterruption converts the ages in an interruption to times.
func (w *world) fillInterruption(f map[string]jsontext.Value) error {
	setDefault(f, "target", quote(takeField(f, "observer")))
	setDefault(f, "gap", mustJSON(true))
	for _, field := range []string{"since", "until"} {
		if age, ok := f[field]; ok {
			at, err := w.timeAgo(age)
			if err != nil {
				return fmt.Errorf("%s: %w", field, err)
			}
			f[field] = mustJSON(at)
		}
	}
	return nil
}

// timeAgo returns the time that lies a duration before the current step.
func (w *world) timeAgo(age jsontext.Value) (time.Time, error) {
	d, err := duration(age)
	return w.now.Add(-d), err
}

// fillWatch sets the revision and the sequence of an observation that the file
// leaves out.
func (w *world) fillWatch(component string, f map[string]jsontext.Value) error {
	o := w.objects[scalar(f["target"])]
	if o == nil {
		return w.noTarget(scalar(f["target"]))
	}
	if _, ok := f["entry"]; !ok {
		f["entry"] = jsontext.Value("null")
	}
	revision := "current"
	if v, ok := f["revision"]; ok {
		revision = scalar(v)
	}
	if revision == "new" {
		if err := o.backend.Write(w.ctx, Change{Component: component, Touch: true}); err != nil {
			return err
		}
	}
	shown, err := o.backend.Show(w.ctx, component)
	if err != nil {
		return err
	}
	switch revision {
	case "current", "new":
		f["revision"] = mustJSON(shown.Revision)
	case "old":
		f["revision"] = mustJSON(w.olderRevision(component, o.name, shown.Revision))
	}
	if shown.Sequence != 0 {
		setDefault(f, "sequence", mustJSON(shown.Sequence))
	}
	return nil
}

// olderRevision returns a revision of the object from before the last push.
func (w *world) olderRevision(component, target string, now uint64) uint64 {
	if g := w.view.Group(group); g != nil {
		if c := g.Components[component]; c != nil && c.Targets[target] != nil && c.Targets[target].Revision > 1 {
			return c.Targets[target].Revision - 1
		}
	}
	return max(now, 2) - 1
}

// holderOf returns the candidate that had this session, even if it has ended.
func (w *world) holderOf(component, session string) string {
	c := w.component(component)
	if t := c.Term; t != nil && t.Session == session {
		return t.Candidate
	}
	if i := slices.IndexFunc(c.Sessions, func(s view.Session) bool { return s.ID == session }); i >= 0 {
		return c.Sessions[i].Candidate
	}
	return ""
}

func (w *world) nextAttempt(component, session string) uint64 {
	var high uint64
	for i := range w.log {
		if d, ok := w.log[i].Event.Data.(*journal.Confirm); ok && w.log[i].Event.Component == component && d.Session == session {
			high = max(high, d.Attempt)
		}
	}
	return high + 1
}

func (w *world) nextRun(candidate, incarnation, check string) uint64 {
	var high uint64
	for i := range w.log {
		d, ok := w.log[i].Event.Data.(*journal.Health)
		if ok && d.Candidate == candidate && d.Incarnation == incarnation && d.Check == check {
			high = max(high, d.Run)
		}
	}
	return high + 1
}

// sourceOf returns the source that events of this kind normally have.
func sourceOf(data journal.Data) string {
	switch d := data.(type) {
	case *journal.Watch:
		return "observer/" + d.Target
	case *journal.Withdraw:
		if d.Session == "" {
			return cmp.Or(journal.SourceOf(d), "operator/test")
		}
	}
	return cmp.Or(journal.SourceOf(data), "elector/test")
}

func setDefault(f map[string]jsontext.Value, field string, value jsontext.Value) {
	if _, ok := f[field]; !ok {
		f[field] = value
	}
}

func takeField(f map[string]jsontext.Value, field string) string {
	s := scalar(f[field])
	delete(f, field)
	return s
}

// scalar returns a single YAML value as text.
func scalar(v jsontext.Value) string {
	var s string
	if json.Unmarshal(v, &s) == nil {
		return s
	}
	return string(v)
}

func quote(s string) jsontext.Value { return mustJSON(s) }

// mustJSON encodes a value as JSON. No error is possible for the values in this
// package.
func mustJSON(v any) jsontext.Value {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return b
}

// formatRecord returns a record as one line, for the option -v.
func formatRecord(r *journal.Record, result view.Result) string {
	if r.Err != nil {
		return fmt.Sprintf("%5d %s %-10s %-12s %s", r.Sequence, r.Time.Format("15:04:05.000"), "?", result.Verdict, result.Reason)
	}
	data, err := json.Marshal(r.Event.Data, json.Deterministic(true))
	if err != nil {
		data = []byte(err.Error())
	}
	s := fmt.Sprintf("%5d %s %-10s %-12s %s/%s %s", r.Sequence, r.Time.Format("15:04:05.000"), r.Event.Data.Kind(),
		result.Verdict, r.Event.Group, r.Event.Component, data)
	if result.Reason != "" {
		s += "  # " + result.Reason
	}
	return s
}
