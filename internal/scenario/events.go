package scenario

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"encoding/json/jsontext"
	"encoding/json/v2"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// appendStep turns a step of the scenario file into an event, and appends it to
// the journal. The verb is the kind of the event, and the arguments are its
// data:
//
//	confirm: {component: rest, session: S1, address: "http://jm-1:8081"}
//
// To keep files short, a step may omit fields that follow from the run so far,
// here the candidate and the attempt number. It also gives times as durations
// relative to the step. The arguments are completed as raw JSON, and then
// decoded like those of a real event.
func (w *world) appendStep(s step) error {
	args := map[string]jsontext.Value{}
	if err := json.Unmarshal(s.value, &args); err != nil {
		return errors.New("its value is not a map of fields")
	}

	// These arguments describe the envelope of the event, not its data.
	component := takeField(args, "component")
	observed, isObserved := args["observed"]
	late, isLate := args["late"]
	delete(args, "observed")
	delete(args, "late")

	if err := w.fillDefaults(s.verb, component, args); err != nil {
		return err
	}
	text, err := json.Marshal(args, json.Deterministic(true))
	if err != nil {
		return err
	}
	data, err := journal.DecodeData(s.verb, text, json.RejectUnknownMembers(true))
	if err != nil {
		return err
	}

	event := w.event(sourceOf(data), component, data)
	if isLate {
		if event.Time, err = w.timeAgo(late); err != nil {
			return fmt.Errorf("late: %w", err)
		}
	}
	if isObserved {
		event.Source = "observer/test"
		if event.Time, err = w.timeAgo(observed); err != nil {
			return fmt.Errorf("observed: %w", err)
		}
	}

	w.noteFileEvent()
	if err := w.appendEvent(event); err != nil {
		return err
	}
	w.startAgentOnJoin(data, w.verdicts[w.lastFileEvent].Verdict)
	return nil
}

// fillDefaults completes the arguments of a step in place.
func (w *world) fillDefaults(verb, component string, args map[string]jsontext.Value) error {
	// YAML reads "session: 1" as a number, but these fields are strings.
	const numberKind = '0'
	for _, field := range []string{"incarnation", "session", "candidate"} {
		if v, ok := args[field]; ok && v.Kind() == numberKind {
			args[field] = quote(string(v))
		}
	}
	w.substituteSession(component, args)

	switch verb {
	case "join":
		setDefault(args, "components", mustJSON(w.scenario.names))
		setDefault(args, "incarnation", quote("1"))
	case "leave", "health":
		setDefault(args, "incarnation", quote("1"))
		if verb == "health" {
			setDefault(args, "check", quote("disk"))
			candidate, incarnation := scalar(args["candidate"]), scalar(args["incarnation"])
			run := w.nextRun(candidate, incarnation, scalar(args["check"]))
			setDefault(args, "run", mustJSON(run))
		}
	case "confirm":
		setDefault(args, "candidate", quote(w.holderOf(component, scalar(args["session"]))))
		setDefault(args, "attempt", mustJSON(w.nextAttempt(component, scalar(args["session"]))))
	case "retry":
		setDefault(args, "attempt", mustJSON(w.nextAttempt(component, scalar(args["session"]))))
		setDefault(args, "after", quote("1s"))
	case "revoke", "release", "withdraw":
		setDefault(args, "reason", quote("test"))
	case "watch":
		if _, ok := args["since"]; ok {
			return w.fillInterruption(args)
		}
		if observer := takeField(args, "observer"); observer != "" {
			args["target"] = quote(observer)
			setDefault(args, "entry", jsontext.Value("null"))
			return nil
		}
		if component == "" {
			return nil // a gap has no entry
		}
		return w.fillWatch(component, args)
	case "transfer", "schedule", "exclude", "include", "pause", "resume", "mute", "unmute", "policy":
		setDefault(args, "actor", quote("test"))
		setDefault(args, "reason", quote("test"))
		for _, member := range []string{"until", "at"} {
			if v, ok := args[member]; ok {
				at, err := w.deadline(v)
				if err != nil {
					return err
				}
				args[member] = mustJSON(at)
			}
		}
	}
	return nil
}

// fillInterruption completes a watch step that reports a period in which an
// observer was disconnected. The file gives its start and end as ages.
func (w *world) fillInterruption(args map[string]jsontext.Value) error {
	setDefault(args, "target", quote(takeField(args, "observer")))
	setDefault(args, "gap", mustJSON(true))
	for _, field := range []string{"since", "until"} {
		if age, ok := args[field]; ok {
			at, err := w.timeAgo(age)
			if err != nil {
				return fmt.Errorf("%s: %w", field, err)
			}
			args[field] = mustJSON(at)
		}
	}
	return nil
}

// timeAgo returns the time that lies a duration before the current step.
func (w *world) timeAgo(age jsontext.Value) (time.Time, error) {
	d, err := duration(age)
	return w.now.Add(-d), err
}

// fillWatch completes a watch step from the current state of its target. A file
// can't know the backend's revisions, so it may use a word instead of a number:
// "current", which is the default, "old" for one from before the last push, or
// "new" to touch the object first.
func (w *world) fillWatch(component string, args map[string]jsontext.Value) error {
	o := w.objects[scalar(args["target"])]
	if o == nil {
		return w.noTarget(scalar(args["target"]))
	}
	if _, ok := args["entry"]; !ok {
		args["entry"] = jsontext.Value("null")
	}

	revision := "current"
	if v, ok := args["revision"]; ok {
		revision = scalar(v)
	}
	if revision == "new" {
		if err := o.backend.Write(w.ctx, Change{Component: component, Touch: true}); err != nil {
			return err
		}
	}

	state, err := o.backend.Show(w.ctx, component)
	if err != nil {
		return err
	}
	switch revision {
	case "current", "new":
		args["revision"] = mustJSON(state.Revision)
	case "old":
		args["revision"] = mustJSON(w.olderRevision(component, o.name, state.Revision))
	}
	if state.Sequence != 0 {
		setDefault(args, "sequence", mustJSON(state.Sequence))
	}
	return nil
}

// olderRevision returns a revision of the object from before the last push.
func (w *world) olderRevision(component, target string, current uint64) uint64 {
	if g := w.view.Group(group); g != nil {
		c := g.Components[component]
		if c != nil && c.Targets[target] != nil && c.Targets[target].Revision > 1 {
			return c.Targets[target].Revision - 1
		}
	}
	return max(current, 2) - 1 // at least 1
}

// holderOf returns the candidate that had this session, even if it has ended.
func (w *world) holderOf(component, session string) string {
	c := w.component(component)
	if t := c.Term; t != nil && t.Session == session {
		return t.Candidate
	}
	i := slices.IndexFunc(c.Sessions, func(s view.Session) bool { return s.ID == session })
	if i >= 0 {
		return c.Sessions[i].Candidate
	}
	return ""
}

// nextAttempt returns the attempt number for the next confirm of a session.
func (w *world) nextAttempt(component, session string) uint64 {
	var highest uint64
	for i := range w.log.Records {
		d, ok := w.log.Records[i].Event.Data.(*journal.Confirm)
		if ok && w.log.Records[i].Event.Component == component && d.Session == session {
			highest = max(highest, d.Attempt)
		}
	}
	return highest + 1
}

// nextRun returns the number of the next run of a process's health check.
func (w *world) nextRun(candidate, incarnation, check string) uint64 {
	var highest uint64
	for i := range w.log.Records {
		d, ok := w.log.Records[i].Event.Data.(*journal.Health)
		if ok && d.Candidate == candidate && d.Incarnation == incarnation && d.Check == check {
			highest = max(highest, d.Run)
		}
	}
	return highest + 1
}

// sourceOf returns the source that events of this kind normally have.
func sourceOf(data journal.Data) string {
	switch d := data.(type) {
	case *journal.Watch:
		return journal.RoleObserver.Source(d.Target)
	case *journal.Withdraw:
		if d.Session == "" {
			return cmp.Or(journal.SourceOf(d), "operator/test")
		}
	}
	return cmp.Or(journal.SourceOf(data), "elector/test")
}

func setDefault(args map[string]jsontext.Value, field string, value jsontext.Value) {
	if _, ok := args[field]; !ok {
		args[field] = value
	}
}

// takeField removes an argument and returns it as text, or "" if it is missing.
func takeField(args map[string]jsontext.Value, field string) string {
	s := scalar(args[field])
	delete(args, field)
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
		return fmt.Sprintf("%5d %s %-10s %-12s %s",
			r.Sequence, r.Time.Format("15:04:05.000"), "?", result.Verdict, result.Reason)
	}

	data, err := json.Marshal(r.Event.Data, json.Deterministic(true))
	if err != nil {
		data = []byte(err.Error())
	}
	s := fmt.Sprintf("%5d %s %-10s %-12s %s/%s %s",
		r.Sequence, r.Time.Format("15:04:05.000"), r.Event.Data.Kind(),
		result.Verdict, r.Event.Group, r.Event.Component, data)
	if result.Reason != "" {
		s += "  # " + result.Reason
	}
	return s
}
