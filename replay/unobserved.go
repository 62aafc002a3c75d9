package replay

import (
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// An observer records the elections of another system, such as the Leases of a
// Kubernetes cluster. While it is disconnected or journald is down, leaders may
// come and go unseen. A replay must not present such an interruption as a gap,
// a period that is known to have had no leader. It reports the interruption
// separately and cuts it out of any gap that it overlaps:
//
//	no leader recorded  |--------------------------|
//	interruption               |------------|
//	reported as         | gap  | unobserved | gap  |

// observerKey identifies the elections that one observer finds in a group.
type observerKey struct{ group, observer string }

// reportObserverInterruption handles a record that reports the interruption of
// an observer. If it has no end yet, only its start is remembered. Otherwise it
// is reported, along with the gaps that were waiting for it.
func (t *Timeline) reportObserverInterruption(state *componentState, d *journal.Watch) {
	if d.Reason != "" || d.Vacant != "" {
		t.reportUnknownLeader(state, d)
		return
	}

	key := observerKey{group: state.Group, observer: d.Target}
	if d.Until.IsZero() {
		if _, known := t.unobservedSince[key]; !known {
			t.unobservedSince[key] = d.Since
			// Add the group to t.components, so that Timeline.End visits it and
			// reports the observer's interruption.
			t.componentStateOf(key.group, "")
		}
		return
	}

	delete(t.unobservedSince, key)
	t.reportDeferredGaps(state.Group)
	t.addUnobservedPeriod(state, &view.Interruption{Observer: d.Target, Since: d.Since}, d.Until)
}

// reportUnknownLeader reports a period in which the leader of one component was
// not known, when it ends.
func (t *Timeline) reportUnknownLeader(state *componentState, d *journal.Watch) {
	if d.Until.IsZero() || d.Vacant != "" || t.stateBefore.interruption == nil {
		return
	}
	t.reportDeferredGaps(state.Group)
	if d.Until.After(d.Since) {
		t.addUnobservedPeriod(state, t.stateBefore.interruption, d.Until)
	}
}

// reportLostTime reports the time from the end of a backup to the first news of an election.
func (t *Timeline) reportLostTime(result view.Result) {
	if c := result.Component; result.KnownAgain {
		lost := &c.Handover.Interruptions[len(c.Handover.Interruptions)-1]
		t.addUnobservedPeriod(t.componentStateOf(result.Group.Name, c.Name), lost, lost.Until)
	}
}

// reportOngoingObserverInterruptions reports a group's interruptions that have
// not ended at the end of the range.
func (t *Timeline) reportOngoingObserverInterruptions(
	state *componentState, open []view.Interruption, at time.Time,
) {
	if state.Component == "" {
		for i := range open {
			t.addUnobservedPeriod(state, &open[i], at)
		}
	} else if g := t.view.Group(state.Group); g != nil && g.Components[state.Component] != nil {
		if i := g.Components[state.Component].OpenInterruption(); i != nil {
			t.addUnobservedPeriod(state, i, at)
		}
	}
}

// addUnobservedPeriod counts and emits the part of an interruption that lies in
// the range.
func (t *Timeline) addUnobservedPeriod(state *componentState, i *view.Interruption, until time.Time) {
	since := t.clampToRange(i.Since)
	lasted := policy.Duration(until.Sub(since))
	if !t.hasReachedRange || lasted <= 0 {
		return
	}
	state.Unobserved += lasted
	t.emitEntry(Unobserved, Entry{Target: i.Observer, Reason: i.Reason, Since: since, Lasted: lasted})
}

// unreportedGap is a gap that has not been reported yet. A gap that ends during
// an interruption has to wait, because the interrupted observer may still
// report terms that it missed, which would fill the gap.
type unreportedGap struct {
	state                 *componentState
	period                view.Period
	cause, endDescription string // why it began and how it ended, in words
	vacancy               view.Vacancy
	isOpen                bool // it lasts to the end of the range
}

// emitOrDeferGap reports a gap, unless its election is not being observed and the range
// goes on. Only the end of the interruption tells whether leaders were missed meanwhile.
func (t *Timeline) emitOrDeferGap(gap *unreportedGap) {
	g := t.view.Group(gap.state.Group)
	if c := t.view.Component(gap.state.Group, gap.state.Component); c != nil && !t.entryTemplate.Open && !g.HasFinalGaps(c) {
		t.deferredGapsByGroup[g.Name] = append(t.deferredGapsByGroup[g.Name], *gap)
		return
	}
	t.emitGap(gap)
}

// reportDeferredGaps reports the gaps that were waiting for the end of an interruption.
func (t *Timeline) reportDeferredGaps(group string) {
	gaps := t.deferredGapsByGroup[group]
	delete(t.deferredGapsByGroup, group)
	for i := range gaps {
		t.emitOrDeferGap(&gaps[i])
	}
}

// ongoingObserverInterruptions returns the interruptions of observers that have
// not ended, by group. Each list is sorted by observer.
func (t *Timeline) ongoingObserverInterruptions() map[string][]view.Interruption {
	open := map[string][]view.Interruption{}
	for key, since := range t.unobservedSince {
		open[key.group] = append(open[key.group], view.Interruption{
			Observer: key.observer,
			Since:    since,
		})
	}
	for _, interruptions := range open {
		slices.SortFunc(interruptions, func(a, b view.Interruption) int {
			return strings.Compare(a.Observer, b.Observer)
		})
	}
	return open
}

// interruptionLookahead is the state of reading past the end of the replayed
// range, to find interruptions of observers that began in the range but were
// recorded after it. For example, journald records its own downtime only when
// it starts again.
type interruptionLookahead struct {
	journalHasObservedElections bool      // the journal has observed elections
	deadline                    time.Time // end of the search
}

// interruptionLookaheadWindow is how long after the first record beyond the
// range a replay keeps looking for interruptions of observers. An observer
// records an interruption well within it.
const interruptionLookaheadWindow = time.Minute

func (l *interruptionLookahead) hasBegun() bool { return !l.deadline.IsZero() }

// lookPastRangeForInterruption searches a record after the range for an
// interruption that began in it. It returns ErrRangeEnded once the search is
// over, or if there is no need for one.
func (t *Timeline) lookPastRangeForInterruption(r *journal.Record, at time.Time) error {
	end := t.options.To.Time
	if !t.interruptionLookahead.journalHasObservedElections || end.IsZero() {
		return ErrRangeEnded
	}

	if !t.interruptionLookahead.hasBegun() {
		t.interruptionLookahead.deadline = at.Add(interruptionLookaheadWindow)
	}
	if at.After(t.interruptionLookahead.deadline) {
		return ErrRangeEnded
	}

	d, ok := r.Event.Data.(*journal.Watch)
	isInterruption := ok && r.Err == nil && !d.Since.IsZero() && d.Reason == "" && d.Vacant == ""
	if isInterruption && d.Since.Before(end) && !t.isUnselectedGroup(r) {
		// Leave out the end of the interruption, so that it lasts to the end of
		// the range.
		ongoing := &journal.Watch{Target: d.Target, Since: d.Since}
		t.reportObserverInterruption(t.componentStateOf(r.Event.Group, ""), ongoing)
	}
	return nil
}

func isObservedGrant(r *journal.Record) bool {
	_, ok := r.Event.Data.(*journal.Grant)
	return ok && r.Event.Role() == journal.RoleObserver
}
