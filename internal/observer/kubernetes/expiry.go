package kubernetes

import (
	"context"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/leadership-journal/journald/journal"
)

// reportExpired ends the terms of holders that have stopped renewing their
// lock.
//
// Kubernetes sends no event when a lock expires: the object just keeps naming
// its last holder. A missing renewal may also mean that the watch is lagging,
// so each overdue lock is read from the API server before it is reported.
func (t *lockTracker) reportExpired(ctx context.Context) {
	for l, revision := range t.overdueLocks() {
		hung := time.AfterFunc(hungAfter, func() { t.incidents.noteAnswer(context.DeadlineExceeded) })
		o, err := t.source.readLockObject(ctx, l)
		hung.Stop()
		t.incidents.noteAnswer(err)
		if err != nil {
			if !apierrors.IsNotFound(err) { // the watch will report the deletion
				t.source.logger.DebugContext(ctx, "reading a lock failed",
					"object", l.id.name, "error", err)
			}
			continue
		}

		// The read ran without t.mu, so the watch may have updated or removed
		// the lock since. If the read found a newer version, leave it to the
		// watch, which delivers versions in order.
		t.mu.Lock()
		unchanged := revisionOf(o) == revision && l.revision == revision && t.locks[l.id] == l
		if unchanged {
			l.seenLapsedAt = time.Now()
			t.expire(l, liveEvent)
		}
		t.mu.Unlock()
	}
}

// provenUntil returns the oldest last renewal of the locks that are held at a time,
// but at most maxEventDelay before it. Their holders may have stopped since then.
func (t *lockTracker) provenUntil(at time.Time) time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	oldest := at
	for _, l := range t.locks {
		if !l.expiresAt().IsZero() && !l.hasExpired(at) && l.renewedAt.Before(oldest) && at.Sub(l.renewedAt) <= maxEventDelay {
			oldest = l.renewedAt
		}
	}
	return oldest
}

// verifyWithin is the time in which an overdue lock is normally read again.
const verifyWithin = 3 * tickInterval

// markUnverified tells the journal of the locks that should have been found expired or
// renewed by now. The API server does not answer, or their events are late.
func (t *lockTracker) markUnverified() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, l := range t.locks {
		if !l.isUnknown && l.hasExpired(time.Now().Add(-verifyWithin)) && l.feed.watchHealth.isObserving() {
			t.markUnknown(l, l.renewedAt, "its lock is overdue, and the API server has not confirmed that")
		}
	}
}

// overdueLocks returns the locks for which no renewal has arrived within their
// duration although their watch is working, each with its revision.
func (t *lockTracker) overdueLocks() map[*lock]uint64 {
	now := time.Now()
	overdue := map[*lock]uint64{}

	t.mu.Lock()
	defer t.mu.Unlock()
	for _, l := range t.locks {
		canExpire := !l.expiresAt().IsZero() && !l.unreadable
		if canExpire && now.Sub(l.renewalArrivedAt) > l.record.Duration &&
			l.feed.watchHealth.isObserving() {
			overdue[l] = l.revision
		}
	}
	return overdue
}

// expire reports that a lock was not renewed for its duration. The caller must
// hold t.mu.
func (t *lockTracker) expire(l *lock, how deliveryMode) { t.expireBy(l, l.expiresAt(), how) }

// expireBy is like expire, for a lock that may have been taken before its expiry.
func (t *lockTracker) expireBy(l *lock, latest time.Time, how deliveryMode) {
	c := holderChange{
		at: l.expiresAt(), renewed: l.renewedAt, reason: reasonExpired, end: journal.EndLapsed,
		endedHolder: l.record.Holder, deliveryMode: how,
	}
	if latest.Before(c.at) {
		c.at = latest
	}
	if l.isUndated { // the holder's clock is slow, so it has stopped at some time before the list
		c.at, c.renewed, c.end = l.renewalArrivedAt, time.Time{}, journal.EndUnmeasured
	} else if l.maybeExpired && l.patroni == nil && time.Since(c.at) > abandonedAfter {
		c.end = journal.EndAbandoned
	}
	if l.isUndated && l.reportedSessions[l.key()] == "" { // that vacancy was before this holder, which may have reported its term
		delete(l.reportedSessions, l.key())
	}
	l.lapsed, l.maybeExpired = true, false
	if t.holdBack(l, c) {
		return
	}
	if c.end == journal.EndLapsed {
		t.incidents.noteLapse(l.renewedAt)
	}
	defer t.seekCause(l.newLoss(time.Time{}))()
	t.reportLeaderChanges(l, c)
	t.readPatroniMember(l, how)
	if l.isUnknown {
		t.markKnown(l, !l.isUndated)
	}
}

// abandonedAfter is the age from which a lapse that is found at the first look is
// taken for the end of a retired service, and not for an outage.
const abandonedAfter = 15 * time.Minute

// expireBeforeInterruption reports the locks that expired shortly before the
// watch of f failed, too late for reportExpired to verify them. It must run
// before a new list overwrites these locks, or the expiries would be lost.
//
// Much older expiries are skipped. They are in the journal already, or only
// appear to be expiries because the holder's clock is slow.
func (t *lockTracker) expireBeforeInterruption(f *watchFeed) {
	lostAt, _ := f.watchHealth.interruption()
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, l := range t.locks {
		if l.feed == f && l.hasExpired(lostAt) && !l.hasExpired(lostAt.Add(-maxExpiryDelay)) {
			t.expire(l, replayedEvent)
		}
	}
}

// maxExpiryDelay bounds the time for which interruptions in a row can delay the
// report of an expiry.
const maxExpiryDelay = 2 * time.Minute
