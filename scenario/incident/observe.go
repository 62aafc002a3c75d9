package incident

import (
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// addWatch converts an observation.
//
// A change by somebody else becomes a write. An observation that shows nothing
// new becomes a watch. An observation of journald's own write is left out. The
// result is the number of following records that belong to the same change.
func (t *translator) addWatch(i int, d *journal.Watch) (more int) {
	r := &t.records[i]
	x := t.targetStates[d.Target]
	if !d.Since.IsZero() || x == nil && r.Event.Source == "observer/"+d.Target {
		t.addObserverEvent(r, d)
		return 0
	}
	if x == nil {
		t.omit("what is seen of target %s, which the scenario does not have", d.Target)
		return 0
	}
	if d.Gap && r.Event.Component == "" {
		return t.addObserverGap(i, d.Target, x)
	}
	if d.Gap {
		t.moveTo(r.Time)
		t.add("watch", object{}.addIfSet("component", r.Event.Component).append("target", d.Target).append("gap", true), r.Sequence)
		t.eventIDs = append(t.eventIDs, r.Event.MessageID())
		return 0
	}
	if d.Renewed || expiredLock(t.view.Group(t.group), r.Event.Component, d) != "" {
		return 0 // a run adds this observation itself
	}
	before := t.target(r.Event.Component, d.Target)
	if spec := t.view.Group(t.group).TargetSpec(d.Target); spec != nil && spec.Observe {
		t.addObservation(r, d, "new")
		return 0
	}
	switch entry := x.entries[r.Event.Component]; {
	case before.Revision >= d.Revision && before.Revision != 0:
		if !entry.Equal(d.Entry) {
			t.addObservation(r, d, "old")
		}
		return 0
	case t.isOwnWrite(r, d, before):
		x.entries[r.Event.Component], x.revision = d.Entry, d.Revision
		x.fence = max(x.fence, d.Sequence)
		return 0
	case entry.Equal(d.Entry) && (d.Sequence == x.fence || d.Sequence == 0 && d.Entry == nil && x.fence == 0):
		t.addObservation(r, d, t.revision(before, d))
		x.revision = d.Revision
		return 0
	}
	return t.addForeignWrite(i, d, x, before)
}

// addObserverEvent converts an interruption, or the state of an observed lock.
func (t *translator) addObserverEvent(r *journal.Record, d *journal.Watch) {
	o := object{}.addIfSet("component", r.Event.Component).append("observer", d.Target)
	if !d.Since.IsZero() {
		o = o.append("since", ageText(r, d.Since))
	}
	if !d.Until.IsZero() {
		o = o.append("until", ageText(r, d.Until))
	}
	if e := d.Entry; e != nil {
		o = o.append("entry", object{{"session", e.Session}, {"candidate", e.Candidate}, {"address", e.Address}})
	}
	t.moveTo(r.Time)
	t.add("watch", o, r.Sequence)
	t.eventIDs = append(t.eventIDs, r.Event.MessageID())
}

// ageText returns the time between a change and its record.
func ageText(r *journal.Record, at time.Time) string {
	return max(r.Time.Sub(at), 0).Round(time.Millisecond).String()
}

// addObserverGap converts a gap in the observations. If the observations after
// it show other entries, these have changed during the gap.
func (t *translator) addObserverGap(i int, target string, x *targetState) (more int) {
	t.moveTo(t.records[i].Time)
	t.add("deaf", target, t.records[i].Sequence)
	for j := i + 1; j < len(t.records); j++ {
		r := &t.records[j]
		d, ok := r.Event.Data.(*journal.Watch)
		if !ok || r.Err != nil || d.Target != target || d.Gap || r.Time.Sub(t.records[i].Time) > reactionTime {
			break
		}
		more = j - i
		if entry := x.entries[r.Event.Component]; !entry.Equal(d.Entry) {
			o := object{{"target", target}, {"component", r.Event.Component}, {"entry", d.Entry}, {"by", "somebody"}}.addIfSet("holder", d.Holder)
			if d.Sequence != 0 && d.Sequence != x.fence {
				o = o.append("sequence", d.Sequence)
				x.fence = d.Sequence
			}
			t.add("write", o, r.Sequence)
			x.entries[r.Event.Component] = d.Entry
		}
		x.revision = d.Revision
	}
	t.add("hear", target, t.records[i+more].Sequence)
	return more
}

// revision returns the revision for an observation in the scenario: the current
// one or a new one.
func (t *translator) revision(before view.Target, d *journal.Watch) string {
	if before.Revision == 0 || d.Revision == t.targetStates[d.Target].revision {
		return "current"
	}
	return "new"
}

// target returns the state of a target in the view.
func (t *translator) target(component, name string) view.Target {
	g := t.view.Group(t.group)
	if g == nil || g.Components[component] == nil || g.Components[component].Targets[name] == nil {
		return view.Target{}
	}
	return *g.Components[component].Targets[name]
}

// isOwnWrite reports whether an observation shows a write by journald that has
// no record yet.
func (t *translator) isOwnWrite(r *journal.Record, d *journal.Watch, before view.Target) bool {
	g := t.view.Group(t.group)
	if g == nil || g.Components[r.Event.Component] == nil || !before.Due {
		return false
	}
	i := g.Components[r.Event.Component].Intent
	return i != nil && d.Entry.Equal(i.Leader) && d.Sequence >= i.Sequence && d.Entry != nil
}

// addObservation adds an observation, without a change of the target.
func (t *translator) addObservation(r *journal.Record, d *journal.Watch, revision string) {
	t.moveTo(r.Time)
	o := object{}.addIfSet("component", r.Event.Component).append("target", d.Target)
	o = o.append("entry", d.Entry).append("revision", revision).addIfSet("holder", d.Holder)
	if len(d.Participants) > 0 {
		o = o.append("participants", d.Participants)
	}
	if d.Sequence != 0 && d.Sequence != t.targetStates[d.Target].fence {
		o = o.append("sequence", d.Sequence)
	}
	t.add("watch", o, r.Sequence)
	t.eventIDs = append(t.eventIDs, r.Event.MessageID())
}

// addForeignWrite adds a change of the target by somebody else. The other way
// to convert the record is an observation without a change, because the
// observer may be wrong.
func (t *translator) addForeignWrite(i int, d *journal.Watch, x *targetState, before view.Target) (more int) {
	r := &t.records[i]
	t.alternatives[r.Sequence] = 2
	if t.choices[r.Sequence] == 1 {
		t.addObservation(r, d, t.revision(before, d))
		return 0
	}
	t.moveTo(r.Time)
	if d.Entry == nil && d.Sequence == 0 && x.fence != 0 {
		if n, all := t.isTargetRemoved(i, d.Target); all {
			t.add("drop", d.Target, r.Sequence)
			t.targetStates[d.Target] = &targetState{entries: map[string]*journal.LeaderInfo{}, revision: d.Revision}
			return n
		}
	}
	o := object{{"target", d.Target}, {"component", r.Event.Component}, {"entry", d.Entry}, {"by", "somebody"}}.addIfSet("holder", d.Holder)
	if d.Sequence != 0 && d.Sequence != x.fence {
		o = o.append("sequence", d.Sequence)
		x.fence = d.Sequence
	}
	if d.Sequence == 0 && x.fence != 0 && d.Entry != nil {
		t.omit("that the fence of %s was gone with record %d: a scenario can take it away only with the whole target", d.Target, r.Sequence)
	}
	t.add("write", o, r.Sequence)
	x.entries[r.Event.Component], x.revision = d.Entry, d.Revision
	return 0
}

// isTargetRemoved reports whether the records from here on show that somebody
// has deleted the whole target. It returns the number of further records that
// belong to this.
func (t *translator) isTargetRemoved(i int, target string) (more int, all bool) {
	removed := map[string]bool{}
	for j := i; j < len(t.records); j++ {
		d, ok := t.records[j].Event.Data.(*journal.Watch)
		if !ok || d.Target != target || d.Entry != nil || d.Sequence != 0 || t.records[j].Time.Sub(t.records[i].Time) > time.Second {
			break
		}
		removed[t.records[j].Event.Component], more = true, j-i
	}
	for name, entry := range t.targetStates[target].entries {
		if entry != nil && !removed[name] {
			return 0, false
		}
	}
	return more, true
}
