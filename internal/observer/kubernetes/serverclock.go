package kubernetes

import (
	"time"

	"github.com/leadership-journal/journald/internal/wire/kubewire"
	"github.com/leadership-journal/journald/policy"
)

const (
	// stampPrecision is the unit of the times in managedFields, which are rounded down.
	stampPrecision = time.Second

	// writeLatency is the usual time from a client's clock to the API server's stamp,
	// and from there to the watch.
	writeLatency = 250 * time.Millisecond

	// offsetMemory is the time for which a prompt event counts, at least.
	offsetMemory = time.Minute
)

// serverClock converts the API server's times to the local clock. No event arrives
// before it was written, so the smallest lag of recent events is the offset between
// the clocks, however late the others are.
type serverClock struct {
	leastLag, leastLagBefore time.Duration // since periodStart, and in the period before
	periodStart              time.Time
}

// savedClock returns a clock with the offset that an earlier run has found, if there was one.
// The first event after a restart may be late.
func savedClock(saved *resumePosition) (c serverClock) {
	if saved.Revisions != nil {
		offset := time.Duration(saved.ServerOffset)
		c = serverClock{leastLag: offset, leastLagBefore: offset, periodStart: time.Now()}
	}
	return c
}

// noteLive learns from an event that a working watch has just delivered.
func (c *serverClock) noteLive(stamp time.Time) {
	switch lag := time.Since(stamp); {
	case stamp.IsZero():
	case c.periodStart.IsZero():
		*c = serverClock{leastLag: lag, leastLagBefore: lag, periodStart: time.Now()}
	case time.Since(c.periodStart) > offsetMemory:
		*c = serverClock{leastLag: lag, leastLagBefore: c.leastLag, periodStart: time.Now()}
	default:
		c.leastLag = min(c.leastLag, lag)
	}
}

// offset returns how far the API server's clock is behind, or 0 if the rounding
// explains the lag.
func (c *serverClock) offset() time.Duration {
	lag := min(c.leastLag, c.leastLagBefore)
	if lag >= 0 && lag < stampPrecision+writeLatency {
		return 0
	}
	return lag
}

// local returns the start of the stamp's second by the local clock, or zero without a stamp.
func (c *serverClock) local(stamp time.Time) time.Time {
	if stamp.IsZero() {
		return stamp
	}
	return stamp.Add(c.offset())
}

// deliveryOf describes a version that has just arrived. The caller must hold t.mu.
func (t *lockTracker) deliveryOf(o *kubewire.Object, how deliveryMode) delivery {
	d := delivery{mode: how, arrived: time.Now()}
	if how == liveEvent {
		t.clock.noteLive(o.Metadata.WrittenAt())
	}
	switch stamp := t.clock.local(o.Metadata.WrittenAt()); {
	case how != currentList && how != savedRevisionList:
		d.stamp = stamp
	case !stamp.IsZero() && !t.clock.periodStart.IsZero(): // else the server's clock may be slow
		d.listedBy = stamp.Add(stampPrecision)
	}
	return d
}

// knownClocks returns the offset of the API server's clock, and the skews of the holders
// with a wrong one.
func (t *lockTracker) knownClocks() (offset policy.Duration, skews map[string]policy.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	skews = map[string]policy.Duration{}
	for id, l := range t.locks {
		if l.skew.Abs() > promptWithin {
			skews[id.String()] = policy.Duration(l.skew)
		}
	}
	return policy.Duration(t.clock.offset()), skews
}
