package kubernetes

import (
	"math"
	"time"

	"github.com/leadership-journal/journald/internal/lockrecord"
)

// expiresAt returns the time at which the lock expires without a further
// renewal. It is zero if the lock has no holder, or no duration.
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

// hadLapsed reports whether the lock had expired before it was written again. If
// its holder wrote, the holder's own clock must show that too.
func (l *lock) hadLapsed(next *lockrecord.Record, written time.Time) bool {
	byHolder := next.Holder == l.record.Holder || next.Holder == "" && next.Renewed != l.record.Renewed
	return l.hasExpired(written) && (!byHolder || l.pause(next) > l.record.Duration)
}

// isPreemptedBy reports whether another holder has taken the lock well before
// its expiry. Both the stated times and those of the arrivals must show it.
func (l *lock) isPreemptedBy(next *lockrecord.Record, written, arrived time.Time) bool {
	age := max(written.Sub(l.renewedAt), arrived.Sub(l.seenAt), l.pause(next).Abs())
	return l.isHeld() && next.Holder != l.record.Holder && age < l.record.Duration/2
}

// changedAt returns the time of a change that states none, such as a deletion.
func (l *lock) changedAt(how mode) time.Time {
	if how == live {
		return time.Now()
	}
	return l.renewedAt
}

// pause returns the time between two renewals according to their records. If
// these have no times, it is the longest possible one.
func (l *lock) pause(next *lockrecord.Record) time.Duration {
	before, known := lockrecord.ParseTime(l.record.Renewed)
	now, ok := lockrecord.ParseTime(next.Renewed)
	if !known || !ok {
		return math.MaxInt64
	}
	return now.Sub(before)
}

const (
	// maxEventDelay is the longest delay of an event on a watch. After it a
	// ping has ended the connection.
	maxEventDelay = 20 * time.Second

	// maxWriteDelay is the time that a write may take, so that it arrives
	// after one of another lock with a later time.
	maxWriteDelay = 5 * time.Second
)

// writtenAt returns the time at which a version was written. That is the time in
// the record, unless it shows a wrong clock. It is between the previous version
// and the arrival.
func (l *lock) writtenAt(next *lockrecord.Record, arrived time.Time, how mode) time.Time {
	stated := clamp(next.Renewed, l.renewedAt, arrived)
	if how != live {
		return stated
	}
	isPlausible := stated.After(l.renewedAt) && stated.Before(arrived) &&
		arrived.Sub(stated) < maxEventDelay && l.feed.newestWrite.Sub(stated) < maxWriteDelay
	if !isPlausible {
		return arrived
	}
	if stated.After(l.feed.newestWrite) {
		l.feed.newestWrite = stated
	}
	return stated
}

// acquiredAt returns the start of the holder's term, or the time at which the
// lock was released.
func (l *lock) acquiredAt(next *lockrecord.Record, written time.Time, how mode) time.Time {
	sameTerm := isSameTerm(&l.record, next)
	switch {
	case next.Holder == "", how == live && !l.doubtful, sameTerm && l.lapsed:
		return written
	case sameTerm:
		return clamp(next.Acquired, time.Time{}, written)
	}
	return clamp(next.Acquired, l.renewedAt, written)
}

// clamp returns the time in a text, or the nearest one between two others. If
// the text has no time, it returns the last one.
func clamp(text string, first, last time.Time) time.Time {
	at, ok := lockrecord.ParseTime(text)
	switch {
	case !ok || at.After(last):
		return last
	case at.Before(first):
		return first
	}
	return at
}
