package view

import (
	"strings"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// termChangeTime returns the time at which the term in the current record began
// or ended (rule ObservedTime).
//
// Normally that is the time of the record. But an observer, which watches
// another system's election, may learn of a change late, for example after a
// restart. Its event then carries the time that the backend states. That time
// comes from another clock, so it is clamped to lie between the component's
// previous change and the record.
func (f *recordApplier) termChangeTime(previousChange time.Time) time.Time {
	// A term that is adopted from the content of a target is never backdated.
	_, isAdoption := f.record.Event.Data.(*journal.Watch)
	if isAdoption || f.group.usesLegacyRules() {
		return f.view.time
	}
	return minTime(maxTime(OccurredAt(f.record), previousChange), f.view.time)
}

// OccurredAt returns the time of the change that a record reports. For an
// observer's event that is the event's own time, if the record is later.
func OccurredAt(r *journal.Record) time.Time {
	if r.Err != nil || !isFromObserver(r.Event.Source) || r.Event.Time.After(r.Time) {
		return r.Time
	}
	return r.Event.Time.UTC()
}

func isFromObserver(source string) bool { return strings.HasPrefix(source, "observer/") }

// LeaderlessUntil returns the time at which a leaderless period ended, given
// the time of the record that ended it. The result is earlier than that record
// if an observer reported the new term late.
func (c *Component) LeaderlessUntil(now time.Time) time.Time {
	if c.FromObserver() && c.Term != nil {
		return c.Term.Since
	}
	return now
}

// FromObserver reports whether an observer records the component's terms.
func (c *Component) FromObserver() bool { return c.Handover != nil && c.Handover.FromObserver }
