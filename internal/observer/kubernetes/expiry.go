package kubernetes

import (
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// reportExpired reports the locks that were not renewed for their duration.
// Each is read again before, since a renewal may be on its way.
func (t *tracker) reportExpired(ctx context.Context) {
	for l, suspected := range t.suspects() {
		o, err := t.source.read(ctx, l)
		if err != nil {
			if !apierrors.IsNotFound(err) { // the watch will report the deletion
				t.source.logger.DebugContext(ctx, "reading a lock failed", "object", l.id.name, "error", err)
			}
			continue
		}
		t.mu.Lock()
		// A newer version must come from the watch, after those before it.
		if revisionOf(o) == suspected && l.revision == suspected && t.locks[l.id] == l {
			t.expire(l, live)
		}
		t.mu.Unlock()
	}
}

// suspects returns the observed locks for which no renewal has arrived within
// their duration. The values are their revisions.
func (t *tracker) suspects() map[*lock]uint64 {
	now, all := time.Now(), map[*lock]uint64{}
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, l := range t.locks {
		if !l.expiresAt().IsZero() && now.Sub(l.seenAt) > l.record.Duration && !l.feed.contact.observing().IsZero() {
			all[l] = l.revision
		}
	}
	return all
}

// expire reports that a lock was not renewed for its duration. The caller must
// hold mu.
func (t *tracker) expire(l *lock, how mode) {
	end := l.expiresAt()
	l.lapsed, l.doubtful = true, false
	t.report(l, change{at: end, reason: reasonExpired, how: how})
}

// expireBeforeInterruption reports the expiries that were still being
// verified when a feed was interrupted. A list would hide it. A much older expiry
// is in the journal already, or comes from a slow clock.
func (t *tracker) expireBeforeInterruption(f *feed) {
	lostAt, _ := f.contact.interruption()
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, l := range t.locks {
		if l.feed == f && l.hasExpired(lostAt) && !l.hasExpired(lostAt.Add(-maxExpiryDelay)) {
			t.expire(l, replayed)
		}
	}
}

// maxExpiryDelay bounds the time for which interruptions in a row can delay the
// report of an expiry.
const maxExpiryDelay = 2 * time.Minute
