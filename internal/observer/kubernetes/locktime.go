package kubernetes

import (
	"math"
	"time"

	"github.com/leadership-journal/journald/internal/lockrecord"
)

// This file decides when a change of a lock happened. There are two clocks, and
// neither is enough alone. The times in the lock's record come from the holder,
// and its clock may be wrong. The arrival of an event is measured locally, but
// the event may have been delayed. So the stated time is used where it is
// plausible, and the arrival otherwise.
//
// In the methods below, l is the previous version of the lock, and next is the
// record that replaces it.

// expiresAt returns the time at which the lock expires unless it is renewed. It
// is zero if the lock is free, has lapsed already, or states no duration.
func (l *lock) expiresAt() time.Time {
	if l.record.Holder == "" || l.lapsed || l.record.Duration <= 0 {
		return time.Time{}
	}
	return l.renewedAt.Add(l.record.Duration)
}

// hasExpired reports whether the lock is past its duration at a time.
func (l *lock) hasExpired(at time.Time) bool {
	expires := l.expiresAt()
	return !expires.IsZero() && expires.Before(at)
}

// expiredBeforeWrite reports whether the lock had expired before its next
// version was written.
func (l *lock) expiredBeforeWrite(next *lockrecord.Record, written time.Time) bool {
	// client-go compares whole seconds. It can miss the last renewal, and then
	// takes the lock a little before its expiry.
	if next.Holder != "" && next.Holder != l.record.Holder && next.Holder != lockrecord.Taken {
		return l.hasExpired(written.Add(min(clockTolerance, l.record.Duration/2)))
	}
	if !l.hasExpired(written) {
		return false
	}

	// If the holder wrote both records, their times come from one clock, and
	// must confirm the lapse. Otherwise a delayed event could end a term.
	releasedByHolder := next.Holder == "" && next.Renewed != l.record.Renewed
	if next.Holder == l.record.Holder || releasedByHolder {
		return l.statedRenewalInterval(next) > l.record.Duration
	}
	return true
}

// isUnrenewedBy reports whether a write leaves the holder and its renewal as they
// are, or only erases the renewal, as when a dead holder is marked.
func (l *lock) isUnrenewedBy(next *lockrecord.Record) bool {
	isSameHolder := next.Holder == l.record.Holder && l.record.Renewed != ""
	if !isSameHolder || next.Duration != l.record.Duration && !l.lapsed {
		return false
	}
	return next.Renewed == "" || next.Renewed == l.record.Renewed
}

// absorbLateRenewal reports whether a renewal of an overdue lock was stored long
// after it was made. It then shows only that the holder worked at that time.
func (l *lock) absorbLateRenewal(next *lockrecord.Record, arrived time.Time) bool {
	stated := l.statedRenewalInterval(next)
	isLate := stated <= l.record.Duration && arrived.Sub(l.renewalArrivedAt)-l.record.Duration/2 > stated
	if (!l.lapsed && !l.unverified) || !isSameTerm(&l.record, next) || !isLate {
		return false
	}
	if l.record = *next; l.lapsed {
		l.renewalArrivedAt = arrived // the next renewal tells whether the holder is back
	} else {
		l.renewedAt, l.renewalArrivedAt = l.renewedAt.Add(max(stated, 0)), l.renewalArrivedAt.Add(max(stated, 0))
	}
	return true
}

// arrivesPromptly reports whether a version has arrived when it was written: at
// the time that it states, or with a wrong clock as long after the last one.
func (l *lock) arrivesPromptly(next *lockrecord.Record, arrived time.Time) bool {
	stated, ok := lockrecord.ParseTime(next.Renewed)
	if !ok || arrived.Sub(stated).Abs() < clockTolerance {
		return ok
	}
	interval, spacing := l.statedRenewalInterval(next), arrived.Sub(l.renewalArrivedAt)
	return next.Holder == l.record.Holder && spacing >= interval/2 && (spacing-interval).Abs() < clockTolerance
}

// isPreemptedBy reports whether the holder changed in the first half of the
// lease, when the old one may still be working. This raises an alert, so the
// stated times must agree unless the watch is known to be prompt.
func (l *lock) isPreemptedBy(next *lockrecord.Record, written, arrived time.Time, how deliveryMode) bool {
	age := max(written.Sub(l.renewedAt), arrived.Sub(l.renewalArrivedAt))
	if !l.isPrompt || how != liveEvent {
		age = max(age, l.statedRenewalInterval(next).Abs())
	}
	return l.isHeld() && next.Holder != l.record.Holder && age < l.record.Duration/2
}

// changedAt dates a change that carries no time, such as a deletion. Unless it
// was seen live, the last renewal is the only time that is known.
func (l *lock) changedAt(how deliveryMode) time.Time {
	if how == liveEvent {
		return time.Now()
	}
	return l.renewedAt
}

// statedRenewalInterval returns the time between the two renewals according to
// their records. If either has no valid time, it returns the maximum duration.
func (l *lock) statedRenewalInterval(next *lockrecord.Record) time.Duration {
	previous, hasPrevious := lockrecord.ParseTime(l.record.Renewed)
	current, hasCurrent := lockrecord.ParseTime(next.Renewed)
	if !hasPrevious || !hasCurrent {
		return math.MaxInt64
	}
	return current.Sub(previous)
}

const (
	// maxEventDelay is the longest plausible delay of an event. A connection
	// that stalls for longer is closed by a failed ping.
	maxEventDelay = 20 * time.Second

	// clockTolerance is the error of a time that is stated in whole seconds.
	clockTolerance = 1500 * time.Millisecond

	// promptWithin is the delay up to which an event counts as prompt.
	promptWithin = 500 * time.Millisecond

	// maxWriteDelay is how long a write may take to reach the API server. The
	// times that different locks state can be out of order by this much.
	maxWriteDelay = 5 * time.Second
)

// writtenAt estimates when the next version of a lock was written, between the
// previous version and the arrival of the event. A plausible time in a live
// event also advances l.feed.newestLockWriteAt.
func (l *lock) writtenAt(next *lockrecord.Record, arrived time.Time, how deliveryMode) time.Time {
	// The skew of a holder's clock is known from its earlier renewals.
	var skew time.Duration
	isSameClock := next.Holder == l.record.Holder || next.Holder == ""
	if isSameClock {
		skew = l.skew
	}
	stated := parseAndClampTime(next.Renewed, l.renewedAt.Add(-skew), arrived.Add(-skew)).Add(skew)
	if how != liveEvent {
		return stated // the arrival says nothing about an old change
	}

	if arrived.Sub(stated) > promptWithin && l.isStampedEarly(next, stated, arrived) {
		return arrived
	}

	inRange := stated.After(l.renewedAt) && stated.Before(arrived)
	isRecent := arrived.Sub(stated) < maxEventDelay
	inOrder := l.feed.newestLockWriteAt.Sub(stated) < maxWriteDelay
	if !inRange || !isRecent || !inOrder {
		return arrived
	}

	if stated.After(l.feed.newestLockWriteAt) {
		l.feed.newestLockWriteAt = stated
	}
	return stated
}

// isStampedEarly reports whether the time in a live event is old because of the
// holder's clock or a slow write, and not because the watch has lagged.
func (l *lock) isStampedEarly(next *lockrecord.Record, stated, arrived time.Time) bool {
	if next.Holder == l.record.Holder || next.Holder == "" {
		spacing := arrived.Sub(l.renewalArrivedAt)
		return spacing > promptWithin && (spacing-l.statedRenewalInterval(next)).Abs() < promptWithin/2 && l.isPrompt
	}
	wasWatched := l.feed.newestLockWriteAt.Sub(stated) > promptWithin
	expires := l.renewedAt.Add(l.record.Duration)
	return wasWatched || (l.record.Holder != "" && arrived.After(expires) && expires.Sub(stated) > promptWithin)
}

// hasImpossibleTime reports whether a change that was not seen live states a time
// at which it can't have been written. Its real time is not known then.
func (l *lock) hasImpossibleTime(next *lockrecord.Record, arrived time.Time) bool {
	stated, ok := lockrecord.ParseTime(next.Renewed)
	if !ok || isSameTerm(&l.record, next) {
		return false
	}
	if next.Holder == "" {
		stated = stated.Add(l.skew)
	}
	lostAt, _ := l.feed.watchHealth.interruption()
	return stated.Sub(arrived) > clockTolerance || lostAt.Sub(stated) > maxEventDelay
}

// learnSkew sets l.skew after a renewal. Only a live event shows the skew.
func (l *lock) learnSkew(isSameHolder bool, how deliveryMode) {
	if stated, ok := lockrecord.ParseTime(l.record.Renewed); ok && how == liveEvent {
		l.skew = l.renewedAt.Sub(stated)
	} else if !isSameHolder {
		l.skew = 0
	}
}

// acquiredAt returns the start of the holder's term, or the time at which the
// lock was released.
func (l *lock) acquiredAt(next *lockrecord.Record, written time.Time, how deliveryMode) time.Time {
	sameTerm := isSameTerm(&l.record, next)
	switch {
	case next.Holder == "", how == liveEvent && !l.maybeExpired:
		// This write acquired or released the lock, so its time is the answer.
		return written
	case sameTerm && !l.createdAt.IsZero():
		return l.createdAt // its clock is slow
	case sameTerm && l.lapsed:
		// A renewal after the expiry begins a new term, although the record
		// still states the original acquisition.
		return written
	case sameTerm:
		// The term began before the previous version of the lock, so the last
		// renewal is not a lower bound for its start.
		return parseAndClampTime(next.Acquired, time.Time{}, written)
	}
	return parseAndClampTime(next.Acquired, l.renewedAt, written)
}

// parseAndClampTime parses a time and limits it to the range [earliest,
// latest]. If the text is not a valid time, it returns latest.
func parseAndClampTime(text string, earliest, latest time.Time) time.Time {
	at, ok := lockrecord.ParseTime(text)
	switch {
	case !ok || at.After(latest):
		return latest
	case at.Before(earliest):
		return earliest
	}
	return at
}
