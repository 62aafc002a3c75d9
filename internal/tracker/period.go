package tracker

import (
	"math"
	"slices"
	"time"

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
	isFirstWait    bool // a gap before the very first leader: no downtime, unless late reports show an earlier one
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
	return slices.DeleteFunc(t.corrected(until, present), func(p Period) bool { return p.isFirstWait })
}

// FirstWait returns how long the component has waited for its very first leader, once that wait is over.
func (t *Track) FirstWait() time.Duration {
	total := t.settledWait
	if slices.ContainsFunc(t.Periods, func(p Period) bool { return p.isFirstWait }) {
		for _, p := range t.corrected(math.MaxInt64, Present{}) {
			if p.isFirstWait {
				total += p.Length()
			}
		}
	}
	return total
}

func (t *Track) corrected(until int64, present Present) []Period {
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
			all = overwrite(all, p, p.Since >= open.Since)
		}
	}
	return all
}

// overwrite gives a correction its time among the periods. The open gap keeps its start, so only a part of it may join it.
func overwrite(periods []Period, c Period, isInOpen bool) []Period {
	c.isCorrection = false
	at := len(periods)
	for i := len(periods) - 1; i >= 0 && periods[i].Until >= c.Since; i-- {
		p := periods[i]
		switch isOneOutage := c.Kind == Gap && p.Kind == Gap && (p.Since == c.Until || p.meets(c.Interval)); {
		case isOneOutage && !c.IsOpen && (!p.IsOpen || isInOpen):
			c, periods = c.joined(&p), slices.Delete(periods, i, i+1)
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

// joined returns the one outage that a correction forms with a gap which it overlaps or precedes.
func (p Period) joined(gap *Period) Period {
	last := p
	if gap.Until >= p.Until {
		last = *gap
	}
	if gap.Since < p.Since {
		p = *gap
	}
	if p.Until, p.IsOpen = last.Until, last.IsOpen; p.IsOpen {
		p.Sequence = 0
	}
	if p.Story != nil && last.Story != nil {
		p.Story = p.Story.withNext(last.Story.Next)
	}
	return p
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
		p.Since, p.isFirstWait = c.Until, p.isFirstWait && c.Kind != Led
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
	t.settledWait = t.FirstWait()
	all := t.All(math.MaxInt64, Present{})
	if n := len(all) - 1; n >= 0 && all[n].IsOpen {
		if all[n].Kind == Led {
			t.ledSince = all[n].Since
		}
		all = all[:n]
	}
	n := max(len(all)-keptPeriods, 0)
	t.Periods = append(t.Periods[:0], all[n:]...)
	return all[:n]
}
