package incident

import (
	"slices"
	"strconv"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// eventArguments converts a journal record to the arguments of the scenario
// step that sends the same event. For a grant, it returns the part in braces:
//
//	grant: {component: rest, candidate: jm-1, session: S1}
//
// People read and edit the generated file, so empty values and many that a
// scenario can derive are left out. If a scenario can't express the event,
// eventArguments notes the omission and returns false.
func (t *translator) eventArguments(r *journal.Record) (value yamlMap, ok bool) {
	component := r.Event.Component
	o := yamlMap{}.addIfSet("component", component)

	id := journal.SessionOf(r.Event.Data)
	session, hasSession := id, id != ""
	if hasSession {
		session, ok = t.sessionName(component, id)
		if !ok {
			t.noteOmission("record %d (%s): its session is none that a scenario can name there",
				r.Sequence, r.Event.Data.Kind())
			return nil, false
		}
	}

	switch d := r.Event.Data.(type) {
	case *journal.Join:
		return joinArguments(d), true
	case *journal.Leave:
		return leaveArguments(d), true
	case *journal.Grant:
		o = append(o, yamlField{"candidate", d.Candidate}, yamlField{"session", session})
		if d.Lock != nil {
			o = o.append("lock", yamlMap{{"kind", d.Lock.Kind}, {"revision", d.Lock.Revision}})
		}
		if d.Decision == nil && r.Event.Role() != journal.RoleObserver && !r.Event.Time.IsZero() && r.Time.Sub(r.Event.Time) > time.Second {
			o = o.append("late", ageText(r, r.Event.Time))
		}
		return o.addIfSet("follows", d.Follows), true
	case *journal.Confirm:
		return t.confirmArguments(o, session, component, d), true
	case *journal.Health:
		return t.healthArguments(d), true
	}
	return t.termOrOrderArguments(r, o, session)
}

// termOrOrderArguments continues eventArguments for the remaining events of a
// term and for orders. It appends their arguments to o.
func (t *translator) termOrOrderArguments(r *journal.Record, o yamlMap, session string) (yamlMap, bool) {
	switch d := r.Event.Data.(type) {
	case *journal.Revoke:
		return append(o, yamlField{"session", session}).
			addIfSet("candidate", d.Candidate).
			addIfSet("reason", d.Reason), true
	case *journal.Ready:
		return append(o, yamlField{"session", session}, yamlField{"ready", d.Ready}).
			addIfSet("reason", d.Reason), true
	case *journal.Release:
		return append(o, yamlField{"session", session}).addIfSet("reason", d.Reason), true
	case *journal.Withdraw:
		return o.addIfSet("session", session).addIfSet("reason", d.Reason).addIfSet("ends", d.Ends), true
	case *journal.Retry:
		return append(o,
			yamlField{"session", session},
			yamlField{"attempt", d.Attempt},
			yamlField{"error", d.Error},
			yamlField{"after", d.After.String()},
		), true
	case *journal.Transfer:
		o = o.addIfSet("to", d.To)
		if d.Force {
			o = append(o, yamlField{"force", true})
		}
		return withActorAndReason(o, d.Order), true
	case *journal.Schedule:
		o = o.append("at", durationText(d.At.Sub(r.Time).Round(time.Millisecond))).addIfSet("to", d.To).append("force", d.Force)
		return withActorAndReason(o, d.Order), true
	case *journal.Exclude:
		return withActorAndReason(withOrderExpiry(yamlMap{{"candidate", d.Candidate}}, d.Until, r), d.Order), true
	case *journal.Include:
		return withActorAndReason(yamlMap{{"candidate", d.Candidate}}, d.Order), true
	case *journal.Pause:
		return withActorAndReason(withOrderExpiry(yamlMap{}, d.Until, r), d.Order), true
	case *journal.Resume:
		return withActorAndReason(yamlMap{}, d.Order), true
	case *journal.Mute:
		return withActorAndReason(withOrderExpiry(yamlMap{}, d.Until, r), d.Order), true
	case *journal.Unmute:
		return withActorAndReason(yamlMap{}, d.Order), true
	case *journal.Policy:
		return withActorAndReason(t.policyArguments(r, d), d.Order), true
	}

	t.noteOmission("record %d: a scenario has no word for a %s", r.Sequence, r.Event.Data.Kind())
	return nil, false
}

// policyArguments returns the arguments of a policy step. A scenario declares
// its targets up front, so a target list that adds one is omitted.
func (t *translator) policyArguments(r *journal.Record, d *journal.Policy) yamlMap {
	o := yamlMap{{"policy", policyAsMap(d.Policy)}}
	undeclared := func(spec journal.Target) bool { return t.targetStates[spec.Name] == nil }
	switch {
	case d.Targets == nil:
	case slices.ContainsFunc(*d.Targets, undeclared):
		t.noteOmission("the targets that record %d sets: a scenario has no others than at its beginning",
			r.Sequence)
	default:
		o = o.append("targets", *d.Targets)
	}
	return o
}

// withOrderExpiry adds the expiry of an order, if any. Scenarios have no
// absolute times, so it is written relative to r.
func withOrderExpiry(o yamlMap, at time.Time, r *journal.Record) yamlMap {
	if at.IsZero() {
		return o
	}
	return append(o, yamlField{"until", durationText(at.Sub(r.Time).Round(time.Millisecond))})
}

// candidateArguments returns the arguments that identify a candidate's process.
// Scenarios default to incarnation "1", so that value is left out.
func candidateArguments(candidate, incarnation string) yamlMap {
	o := yamlMap{{"candidate", candidate}}
	if incarnation == "1" {
		return o
	}
	return o.addIfSet("incarnation", incarnation)
}

// joinArguments returns the arguments of a join step.
func joinArguments(d *journal.Join) yamlMap {
	o := candidateArguments(d.Candidate, d.Incarnation).
		append("components", d.Components).
		addIfSet("address", d.Address).
		addIfSet("priority", d.Priority).
		addIfSet("stopWithin", d.StopWithin).
		addIfSet("job", d.Job).
		addIfSet("oncePer", d.OncePer).
		addIfSet("waited", d.Waited).
		addIfSet("alertAfter", d.AlertAfter).
		addIfSet("heartbeats", d.Heartbeats).
		addIfSet("renews", d.Renews).
		addIfSet("defers", d.Defers && d.Lapsed == 0) // a run has other sequences
	if len(d.Labels) > 0 {
		o = o.append("labels", anyMap(d.Labels))
	}
	return o
}

// leaveArguments returns the arguments of a leave step.
func leaveArguments(d *journal.Leave) yamlMap {
	o := candidateArguments(d.Candidate, d.Incarnation).addIfSet("reason", d.Reason)
	if t := d.GaveUp; t != nil {
		o = o.append("gaveUp", yamlMap{{"component", t.Component}}.addIfSet("oncePer", t.OncePer).addIfSet("waited", t.Waited))
	}
	return o
}

// confirmArguments appends the arguments of a confirm step to o. A run numbers
// the attempts itself, so only a number that is out of order is written.
func (t *translator) confirmArguments(o yamlMap, session, component string, d *journal.Confirm) yamlMap {
	o = o.append("session", session).
		append("candidate", d.Candidate).
		append("address", d.Address)
	if len(d.Properties) > 0 {
		o = append(o, yamlField{"properties", anyMap(d.Properties)})
	}

	key := sessionKey{component, d.Session}
	if d.Attempt != t.confirmAttempts[key]+1 {
		o = append(o, yamlField{"attempt", d.Attempt})
	}
	t.confirmAttempts[key] = max(t.confirmAttempts[key], d.Attempt)
	return o
}

// healthArguments returns the arguments of a health step, without the values
// that a scenario defaults to: the check "disk" and the next run number.
func (t *translator) healthArguments(d *journal.Health) yamlMap {
	o := candidateArguments(d.Candidate, d.Incarnation)
	if d.Check != "disk" {
		o = append(o, yamlField{"check", d.Check})
	}
	o = append(o, yamlField{"status", d.Status}).addIfSet("reason", d.Reason)

	key := checkKey{d.Candidate, d.Incarnation, d.Check}
	if d.Run != t.healthRuns[key]+1 {
		o = append(o, yamlField{"run", d.Run})
	}
	t.healthRuns[key] = max(t.healthRuns[key], d.Run)
	return o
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
