package incident

import (
	"slices"
	"strconv"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// eventValue converts a journal record to the arguments of the scenario step
// that sends the same event. For a grant, it returns the part in braces:
//
//	grant: {component: rest, candidate: jm-1, session: S1}
//
// People read and edit the generated file, so empty values and many that a
// scenario can derive are left out. If a scenario can't express the event,
// eventValue notes the omission and returns false.
func (t *translator) eventValue(r *journal.Record) (value object, ok bool) {
	component := r.Event.Component
	o := object{}.addIfSet("component", component)

	id, hasSession := sessionOf(r.Event.Data)
	session := id
	if hasSession {
		session, ok = t.sessionName(component, id)
		if !ok {
			t.omit("record %d (%s): its session is none that a scenario can name there",
				r.Sequence, r.Event.Data.Kind())
			return nil, false
		}
	}

	switch d := r.Event.Data.(type) {
	case *journal.Join:
		return joinValue(d), true
	case *journal.Leave:
		return candidateValue(d.Candidate, d.Incarnation).addIfSet("reason", d.Reason), true
	case *journal.Grant:
		o = append(o, field{"candidate", d.Candidate}, field{"session", session})
		if d.Lock != nil {
			o = o.append("lock", object{{"kind", d.Lock.Kind}, {"revision", d.Lock.Revision}})
		}
		return o, true
	case *journal.Confirm:
		return t.confirmValue(o, session, component, d), true
	case *journal.Health:
		return t.healthValue(d), true
	}
	return t.otherEventValue(r, o, session)
}

// otherEventValue continues eventValue for the remaining events of a term and
// for orders. It appends their arguments to o.
func (t *translator) otherEventValue(r *journal.Record, o object, session string) (object, bool) {
	switch d := r.Event.Data.(type) {
	case *journal.Revoke:
		return append(o, field{"session", session}).
			addIfSet("candidate", d.Candidate).
			addIfSet("reason", d.Reason), true
	case *journal.Ready:
		return append(o, field{"session", session}, field{"ready", d.Ready}).
			addIfSet("reason", d.Reason), true
	case *journal.Release:
		return append(o, field{"session", session}).addIfSet("reason", d.Reason), true
	case *journal.Withdraw:
		return o.addIfSet("session", session).addIfSet("reason", d.Reason), true
	case *journal.Retry:
		return append(o,
			field{"session", session},
			field{"attempt", d.Attempt},
			field{"error", d.Error},
			field{"after", d.After.String()},
		), true
	case *journal.Transfer:
		o = o.addIfSet("to", d.To)
		if d.Force {
			o = append(o, field{"force", true})
		}
		return withOrder(o, d.Order), true
	case *journal.Exclude:
		return withOrder(withUntil(object{{"candidate", d.Candidate}}, d.Until, r), d.Order), true
	case *journal.Include:
		return withOrder(object{{"candidate", d.Candidate}}, d.Order), true
	case *journal.Pause:
		return withOrder(withUntil(object{}, d.Until, r), d.Order), true
	case *journal.Resume:
		return withOrder(object{}, d.Order), true
	case *journal.Policy:
		return withOrder(t.policyValue(r, d), d.Order), true
	}

	t.omit("record %d: a scenario has no word for a %s", r.Sequence, r.Event.Data.Kind())
	return nil, false
}

// policyValue returns the arguments of a policy step. A scenario declares its
// targets up front, so a target list that adds one is omitted.
func (t *translator) policyValue(r *journal.Record, d *journal.Policy) object {
	o := object{{"policy", policyTree(d.Policy)}}
	undeclared := func(spec journal.Target) bool { return t.targetStates[spec.Name] == nil }
	switch {
	case d.Targets == nil:
	case slices.ContainsFunc(*d.Targets, undeclared):
		t.omit("the targets that record %d sets: a scenario has no others than at its beginning",
			r.Sequence)
	default:
		o = o.append("targets", *d.Targets)
	}
	return o
}

// withUntil adds the expiry of an order, if any. Scenarios have no absolute
// times, so it is written relative to r.
func withUntil(o object, at time.Time, r *journal.Record) object {
	if at.IsZero() {
		return o
	}
	return append(o, field{"until", durationText(at.Sub(r.Time).Round(time.Millisecond))})
}

// candidateValue returns the arguments that identify a candidate's process.
// Scenarios default to incarnation "1", so that value is left out.
func candidateValue(candidate, incarnation string) object {
	o := object{{"candidate", candidate}}
	if incarnation == "1" {
		return o
	}
	return o.addIfSet("incarnation", incarnation)
}

// joinValue returns the arguments of a join step.
func joinValue(d *journal.Join) object {
	o := candidateValue(d.Candidate, d.Incarnation).
		append("components", d.Components).
		addIfSet("address", d.Address).
		addIfSet("priority", d.Priority)
	if len(d.Labels) > 0 {
		o = o.append("labels", anyMap(d.Labels))
	}
	return o
}

// confirmValue appends the arguments of a confirm step to o. A run numbers the
// attempts itself, so only a number that is out of order is written.
func (t *translator) confirmValue(o object, session, component string, d *journal.Confirm) object {
	o = o.append("session", session).
		append("candidate", d.Candidate).
		append("address", d.Address)
	if len(d.Properties) > 0 {
		o = append(o, field{"properties", anyMap(d.Properties)})
	}

	key := sessionKey{component, d.Session}
	if d.Attempt != t.attempts[key]+1 {
		o = append(o, field{"attempt", d.Attempt})
	}
	t.attempts[key] = max(t.attempts[key], d.Attempt)
	return o
}

// healthValue returns the arguments of a health step, without the values that a
// scenario defaults to: the check "disk" and the next run number.
func (t *translator) healthValue(d *journal.Health) object {
	o := candidateValue(d.Candidate, d.Incarnation)
	if d.Check != "disk" {
		o = append(o, field{"check", d.Check})
	}
	o = append(o, field{"status", d.Status}).addIfSet("reason", d.Reason)

	key := checkKey{d.Candidate, d.Incarnation, d.Check}
	if d.Run != t.healthRuns[key]+1 {
		o = append(o, field{"run", d.Run})
	}
	t.healthRuns[key] = max(t.healthRuns[key], d.Run)
	return o
}

// sessionOf returns the session in an event.
func sessionOf(data journal.Data) (id string, ok bool) {
	switch d := data.(type) {
	case *journal.Grant:
		return d.Session, true
	case *journal.Confirm:
		return d.Session, true
	case *journal.Revoke:
		return d.Session, true
	case *journal.Ready:
		return d.Session, true
	case *journal.Release:
		return d.Session, true
	case *journal.Retry:
		return d.Session, true
	case *journal.Yield:
		return d.Session, true
	case *journal.Hold:
		return d.Session, true
	case *journal.Withdraw:
		return d.Session, d.Session != ""
	}
	return "", false
}

// sessionName returns the name under which the file refers to a session, and
// whether there is one. In an external election, the name is the session's ID.
//
// In a managed election, a run generates its own IDs, so the file uses
// placeholders such as "term-1". The run binds a placeholder to the session
// that is open at its first use. A session that is first mentioned during a
// later term therefore can't be named.
func (t *translator) sessionName(component, id string) (string, bool) {
	g := t.view.Group(t.group)
	managed := t.policy.Election == policy.Managed
	if g != nil {
		managed = g.Policy.Election == policy.Managed
	}
	if !managed {
		return id, true
	}

	key := sessionKey{component, id}
	if t.sessionNames[key] != "" {
		return t.sessionNames[key], true
	}

	var term *view.Term
	if g != nil && g.Components[component] != nil {
		term = g.Components[component].Term
	}
	switch {
	case term == nil:
		return id, true // with no open term, the run leaves the name unbound
	case term.Session != id:
		return "", false
	}
	t.sessionNames[key] = "term-" + strconv.Itoa(len(t.sessionNames)+1)
	return t.sessionNames[key], true
}
