package projector

import (
	"slices"
	"time"

	"github.com/leadership-journal/journald/view"
)

// clockSteppedBack moves the times that the core keeps by the log's clock (rule ClockStep).
// Backoffs end early. Leases need nothing, since they go by the monotonic clock.
func (c *Core) clockSteppedBack(step *view.ClockStep) {
	moved := func(at time.Time) time.Time {
		if at.IsZero() {
			return at
		}
		return step.To.Add(min(at.Sub(step.From), 0))
	}
	live := &c.leases.liveness
	live.Since, c.breaks = moved(live.Since), slices.Clone(c.breaks)
	for i := range c.breaks {
		c.breaks[i].Since, c.breaks[i].Until = moved(c.breaks[i].Since), moved(c.breaks[i].Until)
	}
	for _, times := range []map[view.Holder]time.Time{live.Stale, live.Lapsed} {
		for holder, at := range times {
			times[holder] = moved(at)
		}
	}
	for holder, e := range live.Ended {
		e.Since, e.Renewed = moved(e.Since), moved(e.Renewed)
		live.Ended[holder] = e
	}
	clear(c.groupBackoffUntil)
	for _, w := range c.writers {
		w.retryAt, w.repairAt = moved(w.retryAt), moved(w.repairAt)
		if w.lastReelectionCause.After(step.To) {
			w.lastReelectionCause = step.To // as in the view
		}
	}
}

// clockReading is one moment by the log's clock and by this instance's own.
type clockReading struct{ log, own time.Time }

func (r clockReading) toLog(own time.Time) time.Time { return r.log.Add(own.Sub(r.own)) }

// toOwn takes the log's clock to have run steadily since the reading.
func (r clockReading) toOwn(log time.Time) time.Time {
	if r.log.IsZero() {
		return r.own
	}
	return r.own.Add(max(log.Sub(r.log), 0))
}
