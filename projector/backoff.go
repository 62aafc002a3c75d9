package projector

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// A write that fails, and one that somebody undoes, are repeated after the same
// growing waits. A wait ends early when its cause may be gone:
//
//	                              failure  refusal  undone
//	a new leader, a reload        yes      yes      yes
//	the watch has reconnected     yes      yes
//	somebody changes the object            yes
//
// Nothing ends a wait that the backend has asked for.
const (
	minRetryWait = time.Second
	maxRetryWait = 25 * time.Second // a repaired backend has its leader within 30 s

	// Somebody else has changed the object at the same time, so try again
	// soon.
	minConflictWait = 20 * time.Millisecond
	maxConflictWait = time.Second

	// When a target can be reached again, the retries of its objects are
	// spread over reconnectRetryJitter.
	reconnectRetryJitter = time.Second

	// promptRepairs is the number of repairs in a row that don't wait.
	promptRepairs = 3
)

// backoff returns the nth wait, counted from 1.
func backoff(n int, first, longest time.Duration) time.Duration {
	return min(first<<min(n-1, 10), longest)
}

// backoffEnd returns the time before which doc must not be written.
func (c *Core) backoffEnd(w *writer, doc *Document, due []string) time.Time {
	switch {
	case doc == nil, w.throttled:
	case w.hasNewerIntent(doc):
		return time.Time{}
	case c.isRepair(w, due):
		return laterTime(w.retryAt, w.repairAt)
	}
	return w.retryAt
}

// isRepair reports whether an object has shown before what is to be written.
func (c *Core) isRepair(w *writer, due []string) bool {
	o := w.object
	return w.isUndone || slices.ContainsFunc(due, func(name string) bool {
		component := c.view.Component(o.Group, name)
		if component == nil || component.Intent == nil {
			return false
		}
		t := component.Targets[o.Target]
		return t != nil && t.Due && t.Pushed == component.Intent.Sequence
	})
}

// countRepair sets the time of the next repair. The count begins anew if the
// last one has outlasted the longest wait.
func (w *writer) countRepair(now time.Time, jitter func(time.Duration) time.Duration) {
	if now.Sub(w.repairAt) > maxRetryWait {
		w.repairs = 0
	}
	w.repairs++
	w.repairAt = now
	if w.repairs >= promptRepairs {
		w.repairAt = now.Add(jitter(backoff(w.repairs-promptRepairs+1, minRetryWait, maxRetryWait)))
	}
}

// resetBackoff lets the next write start at once, and its waits at the shortest.
func (w *writer) resetBackoff() {
	w.failures, w.repairs, w.repairAt = 0, 0, time.Time{}
	if !w.throttled {
		w.retryAt = time.Time{}
	}
}

// updateRetryState prepares the next write according to the error of the last
// one.
func (w *writer) updateRetryState(err error) {
	if err == nil || errors.Is(err, ErrSuperseded) {
		// A higher fence is a definite answer and needs no backoff, but it
		// shows that another client has written the object.
		w.bypassCache = w.bypassCache || err != nil
		w.failures = 0
		return
	}

	w.failures++
	w.bypassCache = true
	w.needsLogEnd = true

	// A push without new leader info only verifies the object, as after a
	// takeover. The view does not ask for such a push again when it fails, so
	// the writer schedules the retry itself.
	w.mustVerifyObject = w.mustVerifyObject || len(w.componentsToPush) == 0
	_, w.throttled = errors.AsType[*RetryAfter](err)
}

// retryWait returns the time until the next write after this number of failed
// ones in a row. The last one failed with err.
func retryWait(failures int, err error, jitter func(time.Duration) time.Duration) time.Duration {
	switch {
	case failures == 0:
		return 0
	case errors.Is(err, ErrConflict) && failures == 1:
		return 0 // read the object and compare again, at once
	case errors.Is(err, ErrConflict):
		return jitter(backoff(failures, minConflictWait, maxConflictWait))
	}

	wait := jitter(backoff(failures, minRetryWait, maxRetryWait))
	if throttled, ok := errors.AsType[*RetryAfter](err); ok {
		return max(wait, throttled.After)
	}
	return wait
}

// jitter returns a random duration between half of d and d, so that writes that
// failed together are not repeated together.
func (o *Options) jitter(d time.Duration) time.Duration {
	return d/2 + time.Duration(o.Random.Int64N(int64(d/2)+1))
}

// retryAfterObservation repeats the failed writes within a second that may
// succeed now. A gap shows that a watch has started again.
func (c *Core) retryAfterObservation(g *view.Group, component string, d *journal.Watch) {
	spec := g.TargetSpec(d.Target)
	if spec == nil {
		return
	}

	names := []string{component}
	if component == "" {
		names = slices.Sorted(maps.Keys(g.Components))
	}
	for _, name := range names {
		o := c.targetObjectFor(g, spec, name)
		if !d.Gap {
			c.retryRejected(o, d.Revision)
		}
		w := c.writers[o]
		if w == nil || w.failures == 0 || w.throttled {
			continue
		}
		// An altered write is observed too, and must not cause the next one.
		if hasChanged := w.refused && d.Revision > w.revision; d.Gap || hasChanged {
			delay := time.Duration(c.opts.Random.Int64N(int64(reconnectRetryJitter)))
			w.retryBy(c.view.Time().Add(delay))
		}
	}
}

// retryBy makes the next attempt happen at this time or earlier, and resets the
// backoff. If the running write fails, the minimum wait follows.
func (w *writer) retryBy(at time.Time) {
	w.failures = 0
	if w.retryAt.After(at) {
		w.retryAt = at
	}
}
