package replay

import (
	"time"

	"github.com/leadership-journal/journald/internal/tracker"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// timeOf returns the time of the next record. As in the view, it decreases only at a step of the clock.
func (t *Timeline) timeOf(r *journal.Record) time.Time {
	at := t.view.TimeOf(r)
	if at.Before(t.now) && !t.view.IsStepBack(t.now, r.Time) {
		return t.now
	}
	return at
}

// placeOf returns the time by which a record is compared with the range.
func (t *Timeline) placeOf(at time.Time) time.Time {
	o := &t.options
	if !o.Now.IsZero() && at.Sub(o.Now) > tracker.LateRecords && o.From.Time.Before(o.Now) && o.To.Time.Before(o.Now) {
		return time.Time{}
	}
	return at
}

// apply applies a record to the view, and a step of the clock to all tracks.
func (t *Timeline) apply(r *journal.Record) view.Result {
	result := t.view.Apply(r)
	if result.ClockStep != nil {
		for _, state := range t.components {
			state.track.Redate(result.ClockStep)
		}
	}
	return result
}

// passClock gives the view the time of a record that is not selected, once the clock has stepped.
func (t *Timeline) passClock(r *journal.Record) {
	if t.now.Before(t.view.Time()) || len(t.view.ClockSteps()) > 0 {
		t.apply(&journal.Record{Sequence: r.Sequence, Time: t.now, Event: journal.Event{Data: &journal.Cut{}}})
	}
}
