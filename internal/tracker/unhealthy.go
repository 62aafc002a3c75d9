package tracker

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/leadership-journal/journald/view"
)

// Unhealthy is a time in which the leaders failed their checks, or were in a crash loop.
type Unhealthy struct {
	Interval
	Sequence uint64 // of the record that has last changed it, or 0 while it lasts
	isLoop   bool
}

// updateUnhealthy follows the view's newest periods of both kinds.
func (t *Track) updateUnhealthy(s *Step, c *view.Component) {
	failing, looping := c.UnhealthyPeriods()
	for kind, p := range []view.Period{failing, looping} {
		next := Unhealthy{Interval: Between(p.Since, p.Until), isLoop: kind == 1}
		if next.Since == 0 || next.Interval == t.lastUnhealthy[kind] {
			continue
		}
		if t.lastUnhealthy[kind] = next.Interval; next.Until != 0 {
			next.Sequence = max(s.Record.Sequence, 1) // a track that resumes has no record
		}
		t.addUnhealthy(next)
	}
}

// addUnhealthy replaces the newest period of its kind if it continues that.
func (t *Track) addUnhealthy(next Unhealthy) {
	for i, last := range slices.Backward(t.Unhealthy) {
		if last.isLoop == next.isLoop {
			if last.Until == 0 || last.Since == next.Since {
				t.Unhealthy = slices.Delete(t.Unhealthy, i, i+1)
			}
			break
		}
	}
	t.Unhealthy = append(t.Unhealthy, next)
}

// UnhealthyIn returns the part of the led time in a window that was unhealthy.
func (t *Track) UnhealthyIn(w *Window, periods []Period) (total time.Duration) {
	if len(t.Unhealthy) == 0 {
		return 0
	}
	all := make([]Interval, len(t.Unhealthy))
	for i, u := range t.Unhealthy {
		all[i] = Interval{u.Since, cmp.Or(u.Until, math.MaxInt64)}
	}
	all = union(all)
	for p := range w.Known(periods...) {
		if p.Kind == Led {
			total += p.Length() - totalLength(p.without(all))
		}
	}
	return total
}
