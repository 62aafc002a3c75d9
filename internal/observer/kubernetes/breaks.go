package kubernetes

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/internal/wire/lockrecord"
	"github.com/leadership-journal/journald/view"
)

// An elector stops its work when it can't renew for its renewDeadline, which is shorter than the lease. If it
// then renews in time after all, the lock shows the same holding, and only the break tells of the pause.

// breakBefore returns the time before a renewal in which its holder may have given up. That is zero
// unless a holder that renews often has missed more than half of its lease.
func (l *lock) breakBefore(next *lockrecord.Record, written time.Time, how deliveryMode) view.Period {
	half := l.record.Duration / 2
	isWatched := how == liveEvent || how == delayedEvent
	if !isWatched || !l.isHeld() || !isSameTerm(&l.record, next) || l.patroni != nil || l.pace <= 0 || l.pace > half/2 {
		return view.Period{}
	}
	// The holder's own times tell its break from a delay of the watch, or of journald.
	stated := l.statedRenewalInterval(next)
	if stated <= half+l.pace || written.Sub(l.renewedAt)+l.interval <= half {
		return view.Period{}
	}
	p := view.Period{Since: written.Add(half - min(stated, l.record.Duration+half)), Until: written}
	if how == liveEvent {
		p.Until = time.Now() // the holder goes on only when the stalled server has answered
	}
	return p
}

// noteBreak records such a time as not known. The caller must hold t.mu.
func (t *lockTracker) noteBreak(l *lock, p view.Period) {
	if p.Since.IsZero() || l.isUnknown {
		return
	}
	for key := range l.leaders() {
		t.queue.add(key, func(ctx context.Context, r *observer.Recorder) error { return r.RecordBreak(ctx, key, p) })
	}
}
