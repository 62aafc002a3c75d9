package tracker

import (
	"math"
	"slices"

	"github.com/leadership-journal/journald/view"
)

// Kind tells whether somebody has led in a period.
type Kind uint8

// The kinds of periods.
const (
	Led Kind = iota
	Gap
	erased // a correction that takes back work: for the open gap, or after the lapse of a job
)

// Period is a time in which a component was led, or needed a leader and had none.
type Period struct {
	Interval
	Sequence uint64 // of the record that has ended it, or 0
	Story    *Story // of a gap, see [Track.Explains]
	Kind     Kind

	IsOpen        bool // it goes on at the end of the range
	IsInterrupted bool // it ends where an unknown time begins

	isOnlyObserved bool // the interruptions of its group hide it
	isCorrection   bool // it replaces what was said of its time
}

// addPeriod returns the new period, which is valid until the next one.
func (t *Track) addPeriod(s *Step, kind Kind, p view.Period, story *Story) *Period {
	added := Period{Interval: Between(p.Since, p.Until), Sequence: s.Record.Sequence, Kind: kind, isOnlyObserved: t.isOnlyObserved}
	if t.Explains && story != nil {
		added.Story, story.RecordedAt, story.Source = story, s.Now, s.Record.Event.Source
	}
	t.Periods = append(t.Periods, added)
	return &t.Periods[len(t.Periods)-1]
}

func (t *Track) addCorrection(s *Step, kind Kind, p view.Period, story *Story) *Period {
	added := t.addPeriod(s, kind, p, story)
	added.isCorrection = true
	return added
}

// All returns the corrected periods. The open one lasts until a time.
func (t *Track) All(until int64, present Present) []Period {
	all := make([]Period, 0, len(t.Periods)+2)
	for _, p := range t.Periods {
		if !p.isCorrection {
			all = append(all, p)
		}
	}
	open := Period{Interval: Interval{t.ledSince, until}, IsOpen: true, isOnlyObserved: t.isOnlyObserved}
	if lapsed := Nanos(present.LapsedSince); t.ledSince != 0 && lapsed != 0 {
		all = append(all, Period{Interval: Interval{t.ledSince, lapsed}})
		open.Since, open.Kind = max(lapsed, t.ledSince), Gap
	} else if t.gap != nil {
		open.Since, open.Kind, open.Story = Nanos(t.gap.since), Gap, &t.gap.Story
	}
	if open.Since != 0 {
		all = append(all, open)
	}
	for _, p := range t.Periods {
		if p.isCorrection {
			all = overwrite(all, p)
		}
	}
	return all
}

// overwrite gives a correction its time among the periods.
func overwrite(periods []Period, c Period) []Period {
	c.isCorrection = false
	at := len(periods)
	for i := len(periods) - 1; i >= 0 && periods[i].Until >= c.Since; i-- {
		p := periods[i]
		switch continues := p.Since == c.Until || (p.Since == c.Since && p.Until > c.Until); {
		case c.Kind == Gap && p.Kind == Gap && continues && !p.IsOpen: // one outage, which began earlier than was known
			c.Until, periods = p.Until, slices.Delete(periods, i, i+1)
			if p.Story != nil && c.Story != nil {
				c.Story = c.Story.withNext(p.Story.Next)
			}
		case p.Since < c.Until && (c.Kind != erased || p.Kind == Led):
			periods = slices.Replace(periods, i, i+1, p.outside(&c)...)
		}
		if at = i; p.Since < c.Since {
			at++
		}
	}
	if c.Kind == erased {
		return periods
	}
	return slices.Insert(periods, at, c)
}

// outside returns the parts of a period before and after a correction.
func (p Period) outside(c *Period) (parts []Period) {
	if before := p; p.Since < c.Since {
		before.Until, before.IsOpen = c.Since, false
		if c.Kind == Led && p.Story != nil && c.Story != nil {
			before.Story = p.Story.withNext(c.Story.Next)
		}
		parts = append(parts, before)
	}
	if p.Until > c.Until {
		p.Since = c.Until
		parts = append(parts, p)
	}
	return parts
}

func (s Story) withNext(next string) *Story {
	s.Next = next
	return &s
}

// keptPeriods is the number of periods that [Track.Settle] leaves open to corrections.
const keptPeriods = 64

// Settle removes the oldest periods once there are many, and returns them corrected. It is for
// an owner that only needs totals.
func (t *Track) Settle() []Period {
	if t.Unhealthy = nil; len(t.Periods) < 2*keptPeriods {
		return nil
	}
	all := t.All(math.MaxInt64, Present{})
	if last := all[len(all)-1]; last.IsOpen {
		if all = all[:len(all)-1]; last.Kind == Led {
			t.ledSince = last.Since
		}
	}
	n := max(len(all)-keptPeriods, 0)
	t.Periods = append(t.Periods[:0], all[n:]...)
	return all[:n]
}
