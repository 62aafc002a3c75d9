package kubernetes

import (
	"math"
	"time"

	"github.com/leadership-journal/journald/internal/wire/lockrecord"
)

// This file decides when a change of a lock happened. There are three clocks, and
// none is enough alone. The times in the lock's record come from the holder, and
// its clock may be wrong. The arrival of an event is measured locally, but the
// event may have been delayed. The API server's stamp in managedFields has neither
// fault, but only whole seconds. So the stamp decides which of the others is right.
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

// statesExpiry is like hasExpired by the holder's own clock. It is for a version
// from a backup, since renewedAt never falls below that of the version before.
func (l *lock) statesExpiry(at time.Time) bool {
	stated, ok := lockrecord.ParseTime(l.record.Renewed)
	return ok && !l.expiresAt().IsZero() && stated.Add(l.record.Duration).Before(at)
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
		return l.statedRenewalInterval(next).Abs() > l.record.Duration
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

// absorbLateRenewal reports whether a renewal of a lapsed lock was stored long after
// it was made. Only the next one tells whether the holder is back.
func (l *lock) absorbLateRenewal(next *lockrecord.Record, arrived time.Time) bool {
	stated := l.statedRenewalInterval(next)
	isLate := stated <= l.record.Duration && arrived.Sub(l.renewalArrivedAt)-l.record.Duration/2 > stated
	if !l.lapsed || !isSameTerm(&l.record, next) || !isLate {
		return false
	}
	l.record, l.renewalArrivedAt = *next, arrived
	return true
}

// isPreemptedBy reports whether the holder changed in the first half of the
// lease, when the old one may still be working. This raises an alert, so the
// other clocks must agree unless the API server has dated both versions.
func (l *lock) isPreemptedBy(next *lockrecord.Record, written time.Time, d delivery) bool {
	age := written.Sub(l.renewedAt)
	if !l.isStamped || d.stamp.IsZero() {
		age = max(age, d.arrived.Sub(l.renewalArrivedAt), l.statedRenewalInterval(next).Abs())
	}
	return l.isHeld() && next.Holder != l.record.Holder && age < l.record.Duration/2
}

// renewalDueAt returns the time by which a working holder renews the lock again.
func (l *lock) renewalDueAt() time.Time {
	interval := l.interval
	if l.pace <= l.record.Duration { // a renewal that was dated by its stamp makes the measured interval too short
		interval = max(interval, l.pace)
	}
	// client-go renews at once after the acquisition, so only the second renewal
	// shows a holder's pace. Electors renew at least three times in a duration.
	if l.interval == 0 || l.isFirstRenewal {
		interval = max(interval, l.record.Duration/3)
	}
	return l.renewedAt.Add(interval)
}

// renewalBeforeLateRelease returns the last renewal if a release is written when the next
// one was overdue, and otherwise zero. Such a release may have waited for the API server.
func (l *lock) renewalBeforeLateRelease(next *lockrecord.Record, written time.Time) time.Time {
	if next.Holder != "" || !l.isHeld() || !l.isStamped || l.patroni != nil || l.interval <= 0 {
		return time.Time{}
	}
	if written.Sub(l.renewalDueAt()) <= promptWithin {
		return time.Time{}
	}
	return l.renewedAt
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
)

// delivery tells how and when a version of a lock has reached the tracker.
type delivery struct {
	mode    deliveryMode
	arrived time.Time
	stamp   time.Time // see serverClock.local; zero in a list, which may show any later write

	// listedBy is the latest time at which a version in a list was written, if that is known.
	listedBy time.Time
}

// writtenAt estimates when the next version of a lock was written, between the
// previous version and the arrival of the event.
func (l *lock) writtenAt(next *lockrecord.Record, d delivery) time.Time {
	// The skew of a holder's clock is known from its earlier renewals.
	var skew time.Duration
	isSameClock := next.Holder == l.record.Holder || next.Holder == ""
	if isSameClock || d.mode == savedRevisionList {
		skew = l.skew
	}
	latest := d.arrived
	if savedAt, _ := l.feed.watchHealth.interruption(); d.mode == savedRevisionList && !savedAt.IsZero() {
		latest = savedAt
	}
	if !d.listedBy.IsZero() {
		latest = clampTime(d.listedBy, l.renewedAt, latest)
	}
	stated := parseAndClampTime(next.Renewed, l.renewedAt.Add(-skew), latest.Add(-skew)).Add(skew)
	lag := d.arrived.Sub(stated)

	nextSecond := d.stamp.Add(stampPrecision)
	fitsStamp := stated.After(l.renewedAt) && d.stamp.Sub(stated) < writeLatency/5 && stated.Sub(nextSecond) < writeLatency/5
	switch {
	case d.stamp.IsZero() && d.mode == liveEvent && (lag > maxEventDelay || !stated.After(l.renewedAt)):
		return d.arrived
	case d.stamp.IsZero(), isSameTerm(&l.record, next) && l.isStoredLate(stated, d.stamp):
		return stated
	case fitsStamp && (lag <= promptWithin || (isSameClock && l.isStamped)):
		return stated
	case d.arrived.Sub(nextSecond) < writeLatency:
		return clampTime(nextSecond, l.renewedAt, d.arrived)
	case fitsStamp:
		return stated
	}
	return clampTime(d.stamp.Add(stampPrecision/2), l.renewedAt, d.arrived)
}

// isStoredLate reports whether a renewal that was made in time has waited for the API
// server. It shows only that the holder worked when it was made. A second one in a row
// shows that the holder's clock has changed.
func (l *lock) isStoredLate(stated, stamp time.Time) bool {
	return (l.isStamped || l.isSaved) && l.isHeld() && stated.After(l.renewedAt) && !l.hasExpired(stated) && stamp.Sub(stated) > writeLatency
}

// hasImpossibleTime reports whether a change that was neither seen live nor stamped
// states a time at which it can't have been written. Its real time is not known then.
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

// storeRenewal makes the next version the current one, with its times.
func (l *lock) storeRenewal(next *lockrecord.Record, written time.Time, d delivery) {
	isNew, isSameHolder := l.renewalArrivedAt.IsZero(), next.Holder == l.record.Holder
	if l.interval, l.pace = 0, 0; isSameTerm(&l.record, next) && l.isHeld() {
		l.interval, l.pace = written.Sub(l.renewedAt), l.statedRenewalInterval(next)
	}
	l.isFirstRenewal = l.record.Renewed == next.Acquired
	l.isStamped = !d.stamp.IsZero() && d.stamp.Sub(written) <= writeLatency
	l.isSaved = d.mode == savedRevisionList
	l.isUndated = d.mode == currentList && !isSameHolder && !isNew && !written.After(l.renewedAt)
	l.record, l.renewalArrivedAt, l.renewedAt = *next, d.arrived, written
	l.renewedRevision = l.revision
	l.learnSkew(isSameHolder, d)
	l.lapsed, l.maybeExpired, l.createdAt = false, false, time.Time{}

	stated, ok := lockrecord.ParseTime(next.Renewed)
	if ok && isNew && d.mode == liveEvent && d.arrived.Sub(stated) > maxEventDelay+next.Duration {
		l.renewedAt, l.createdAt = stated, d.arrived
	}
}

// learnSkew sets l.skew after a renewal, if another clock has dated that.
func (l *lock) learnSkew(isSameHolder bool, d delivery) {
	if stated, ok := lockrecord.ParseTime(l.record.Renewed); ok && (d.mode == liveEvent || !d.stamp.IsZero()) {
		l.skew = l.renewedAt.Sub(stated)
	} else if !isSameHolder && d.mode != savedRevisionList {
		l.skew = 0
	}
}

// acquiredAt returns the start of the holder's term, or the time at which the
// lock was released.
func (l *lock) acquiredAt(next *lockrecord.Record, written time.Time, d delivery) time.Time {
	sameTerm := isSameTerm(&l.record, next)
	switch {
	case l.lapsed && d.mode == liveEvent && l.seenLapsedAt.After(written):
		// The write has waited in a stalled store. The limit is for a read whose answer was delayed instead.
		return clampTime(l.seenLapsedAt, written, written.Add(verifyWithin))
	case next.Holder == "", (d.mode == liveEvent || !d.stamp.IsZero()) && (!sameTerm || !l.maybeExpired):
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
		// renewal is not a lower bound for its start. A write that another clock has
		// dated shows how wrong the holder's is.
		var skew time.Duration
		if stated, ok := lockrecord.ParseTime(next.Renewed); ok && (d.mode == liveEvent || !d.stamp.IsZero()) {
			skew = written.Sub(stated)
		}
		return parseAndClampTime(next.Acquired, time.Time{}, written.Add(-skew)).Add(skew)
	}
	return parseAndClampTime(next.Acquired, l.renewedAt, written)
}

// heldSince returns the acquisition that the lock states, by the local clock.
func (l *lock) heldSince() time.Time {
	return parseAndClampTime(l.record.Acquired, time.Time{}, l.renewedAt.Add(-l.skew)).Add(l.skew)
}

// parseAndClampTime parses a time and limits it to the range [earliest,
// latest]. If the text is not a valid time, it returns latest.
func parseAndClampTime(text string, earliest, latest time.Time) time.Time {
	if at, ok := lockrecord.ParseTime(text); ok {
		return clampTime(at, earliest, latest)
	}
	return latest
}

func clampTime(at, earliest, latest time.Time) time.Time {
	switch {
	case at.After(latest):
		return latest
	case at.Before(earliest):
		return earliest
	}
	return at
}
