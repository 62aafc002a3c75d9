package timeline

import (
	"slices"

	"github.com/leadership-journal/journald/view"
)

// redate corrects the entries that a step of the clock shows to be misdated (rule ClockStep).
func (x *Index) redate(step *view.ClockStep) {
	correct := func(p *journalPoint) {
		if step.Misdates(p.sequence) {
			*p = pointAt(p.sequence, step.Corrected(p.time()))
		}
	}
	correct(&x.start)
	for _, l := range x.lanes {
		l.track.Redate(step)
		l.redateTerms(step, correct)
		correct(&l.born)
		correct(&l.firstGrant)
		l.marks = slices.Clone(l.marks) // readers hold no lock
		for i := range l.marks {
			correct(&l.marks[i].at)
		}
		for _, t := range l.targets {
			for i := range t.spans {
				correct(&t.spans[i].since)
			}
		}
	}
}

func (l *lane) redateTerms(step *view.ClockStep, correct func(*journalPoint)) {
	for i := range l.terms {
		t := &l.terms[i]
		correct(&t.granted)
		correct(&t.confirmed)
		correct(&t.ended)
		if step.Undone != 0 && t.granted.sequence == l.beforeStep.sequence {
			t.granted = l.beforeStep
		}
	}
	if t := l.openTerm(); t != nil {
		if t.ended = pointAt(0, step.Corrected(t.ended.time())); step.Undone == 0 { // as in the view
			l.beforeStep, t.granted = t.granted, pointAt(t.granted.sequence, step.Corrected(t.granted.time()))
		}
	}
}

// catchUpWithClock corrects an index that ends among misdated records.
func (x *Index) catchUpWithClock(steps []view.ClockStep) {
	for i := range steps {
		if steps[i].Misdates(x.end.sequence) {
			x.redate(&steps[i])
		}
	}
}
