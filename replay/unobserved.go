package replay

import (
	"strings"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// unobservedKey identifies the elections that one observer finds in a group.
type unobservedKey struct{ group, observer string }

// reportUnobserved reports a period in which an observer could not observe its
// elections. Leaders may have changed, and nobody may have led.
func (t *Timeline) reportUnobserved(state *componentState, d *journal.Watch) {
	key := unobservedKey{state.Group, d.Target}
	if d.Until.IsZero() {
		if _, known := t.unobserved[key]; !known {
			t.unobserved[key] = d.Since
			t.stateOf(key.group, "") // has the total
		}
		return
	}
	delete(t.unobserved, key)
	t.reportPendingGaps(state.Group)
	t.addUnobserved(state, d.Target, d.Since, d.Until)
}

// reportOpenUnobserved reports the periods that have not ended at the end of
// the range.
func (t *Timeline) reportOpenUnobserved(state *componentState, at time.Time) {
	for key, since := range t.unobserved {
		if key.group == state.Group && state.Component == "" {
			t.addUnobserved(state, key.observer, since, at)
		}
	}
}

func (t *Timeline) addUnobserved(state *componentState, observer string, since, until time.Time) {
	since = t.clampToRange(since)
	lasted := policy.Duration(until.Sub(since))
	if !t.inRange || lasted <= 0 {
		return
	}
	state.Unobserved += lasted
	t.emitEntry(Unobserved, Entry{Target: observer, Since: since, Lasted: lasted})
}

// pendingGap is a gap that is not reported yet.
type pendingGap struct {
	state         *componentState
	period        view.Period
	cause, ending string
	isOpen        bool // it lasts to the end of the range
}

// reportPendingGaps reports the gaps that ended during an interruption.
func (t *Timeline) reportPendingGaps(group string) {
	for i := range t.pendingGaps[group] {
		t.emitGap(&t.pendingGaps[group][i])
	}
	delete(t.pendingGaps, group)
}

// openInterruptions returns the interruptions without an end, by group.
func (t *Timeline) openInterruptions() map[string][]view.Interruption {
	open := map[string][]view.Interruption{}
	for key, since := range t.unobserved {
		open[key.group] = append(open[key.group], view.Interruption{Observer: key.observer, Since: since})
	}
	return open
}

// lookahead is the search for interruptions that began in the range and were
// recorded after it. journald records its own downtime when it starts again.
type lookahead struct {
	isNeeded bool      // the journal has observed elections
	until    time.Time // end of the search
}

// lookaheadTime is the time that the search covers, from the first record after
// the range. An observer records an interruption well within it.
const lookaheadTime = time.Minute

func (l *lookahead) hasBegun() bool { return !l.until.IsZero() }

// lookAhead handles a record after the range.
func (t *Timeline) lookAhead(r *journal.Record, at time.Time) error {
	end := t.options.To.Time
	if !t.lookahead.isNeeded || end.IsZero() {
		return ErrRangeEnded
	}
	if !t.lookahead.hasBegun() {
		t.lookahead.until = at.Add(lookaheadTime)
	}
	if at.After(t.lookahead.until) {
		return ErrRangeEnded
	}
	d, ok := r.Event.Data.(*journal.Watch)
	if ok && r.Err == nil && !d.Since.IsZero() && d.Since.Before(end) && !t.isOtherGroup(r) {
		t.reportUnobserved(t.stateOf(r.Event.Group, ""), &journal.Watch{Target: d.Target, Since: d.Since})
	}
	return nil
}

func isObservedGrant(r *journal.Record) bool {
	_, ok := r.Event.Data.(*journal.Grant)
	return ok && strings.HasPrefix(r.Event.Source, "observer/")
}
