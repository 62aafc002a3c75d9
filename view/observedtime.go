package view

import (
	"strings"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// observedTime returns the time of a change that the current record reports.
//
// An observer may learn of a change late, as after a restart. Its event has the
// time that the backend states. That counts if it lies between the previous
// change of the component and the record (rule ObservedTime). For all other
// events the time of the record counts.
func (f *fold) observedTime(previousChange time.Time) time.Time {
	if _, isAdoption := f.record.Event.Data.(*journal.Watch); isAdoption || f.group.rulesVersion < 2 {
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

// GapEnd returns the end of a time without a leader that a record at the time
// now has ended. An observer may have recorded the next term late.
func (c *Component) GapEnd(now time.Time) time.Time {
	if c.FromObserver() && c.Term != nil {
		return c.Term.Since
	}
	return now
}

// FromObserver reports whether an observer records the component's terms.
func (c *Component) FromObserver() bool { return c.Handover != nil && c.Handover.FromObserver }
