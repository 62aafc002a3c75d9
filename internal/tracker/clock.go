package tracker

import (
	"time"

	"github.com/leadership-journal/journald/view"
)

// Redate follows a step of the clock, before the Update for its record. Every track needs it.
//
// The past keeps its dates unless the step shows that they are wrong. But what is open can't
// begin in the future, so its start moves back until the step is undone.
func (t *Track) Redate(step *view.ClockStep) {
	openStart := func(since int64) int64 {
		switch {
		case step.Undone == 0:
			t.beforeStep = since
		case since == Nanos(step.To) && t.beforeStep != 0:
			since, t.beforeStep = t.beforeStep, 0
			return since
		}
		return Nanos(step.Corrected(Time(since)))
	}
	for i := range t.Periods {
		if p := &t.Periods[i]; step.Misdates(p.Sequence) {
			p.Since, p.Until = openStart(p.Since), Nanos(step.Corrected(Time(p.Until)))
		}
	}
	if t.ledSince = openStart(t.ledSince); t.gap != nil {
		t.gap.since = Time(openStart(Nanos(t.gap.since)))
	}
	if o := &t.open; o.Term != nil && step.Misdates(o.ConfirmedBy) {
		o.confirmedAt = Nanos(step.Corrected(Time(o.confirmedAt)))
	}
	t.redateUnknown(step)
}

func (t *Track) redateUnknown(step *view.ClockStep) {
	correct := func(at *time.Time) { *at = step.Corrected(*at) }
	for i := range t.Unknown {
		if u := &t.Unknown[i]; step.Misdates(u.Sequence) {
			correct(&u.Since)
			correct(&u.Until)
		}
	}
	for i := range t.Interruptions {
		correct(&t.Interruptions[i].Since)
	}
}
