package replay

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/lib/duration"
	"github.com/leadership-journal/journald/view"
)

// Position is a point in a journal, given as either a sequence or a time. It
// bounds a range of records. The zero value means that there is no bound.
type Position struct {
	Sequence uint64
	Time     time.Time

	// Floor and Ceiling place a time in a journal whose clock has stepped back. Whatever
	// their times, the records before Floor are before it, and those from Ceiling on are
	// after it. 0 means no bound. See [Position.In].
	Floor, Ceiling uint64
}

// ParsePosition parses a position in one of these forms:
//
//	seq:1204              a sequence
//	2026-08-01T10:00:00Z  a time in RFC 3339
//	-15m                  a duration before now
//
// Empty text yields the zero Position. A time that no record can have is moved
// to the nearest possible one, which selects the same records. Errors start
// with the quoted text, so that the caller can prefix the name of its flag.
func ParsePosition(text string, now time.Time) (Position, error) {
	if text == "" {
		return Position{}, nil
	}

	if digits, ok := strings.CutPrefix(text, "seq:"); ok {
		n, err := strconv.ParseUint(digits, 10, 64)
		if err != nil || n == 0 {
			return Position{}, fmt.Errorf("%q is not a sequence; they count from seq:1", text)
		}
		return Position{Sequence: n}, nil
	}

	at, err := time.Parse(time.RFC3339Nano, strings.ToUpper(text)) // RFC 3339 allows t and z
	if strings.HasPrefix(text, "-") {
		var offset time.Duration
		offset, err = time.ParseDuration(text)
		if long, longErr := duration.Parse(text[1:]); err != nil && longErr == nil && long > 0 { // such as -30d
			offset, err = -long, nil
		}
		at = now.Add(offset)
	}
	if err != nil {
		return Position{}, fmt.Errorf("%q is not a time; write RFC 3339 (2026-08-01T10:00:00Z), -15m, or seq:N",
			text)
	}
	return Position{Time: clampRecordTime(at)}, nil
}

// clampRecordTime returns the nearest time that a record can have. A log stores
// times as nanoseconds since 1970, in 64 bits.
func clampRecordTime(at time.Time) time.Time {
	earliest := time.Unix(0, 0)
	latest := time.Date(2262, time.January, 1, 0, 0, 0, 0, time.UTC)
	switch {
	case at.Before(earliest):
		at = earliest
	case at.After(latest):
		at = latest
	}
	return at.UTC()
}

// Before reports whether a record is before the position. It is false for the
// zero Position.
func (p Position) Before(sequence uint64, at time.Time) bool {
	return sequence < max(p.Sequence, p.Floor) || (!p.Time.IsZero() && at.Before(p.Time) && !p.reachesCeiling(sequence))
}

// After reports whether a record is after the position. It is false for the
// zero Position.
func (p Position) After(sequence uint64, at time.Time) bool {
	return (p.Sequence != 0 && sequence > p.Sequence) || p.reachesCeiling(sequence) ||
		(!p.Time.IsZero() && at.After(p.Time) && sequence >= p.Floor)
}

func (p Position) reachesCeiling(sequence uint64) bool {
	return p.Ceiling != 0 && sequence >= p.Ceiling
}

// In returns the position with its Floor and Ceiling, given the view of the whole journal.
func (p Position) In(v *view.View) Position {
	if !p.Time.IsZero() {
		p.Floor, p.Ceiling = v.SequencesAround(p.Time)
	}
	return p
}

// EndOfLive returns the time for [Timeline.End] if the journal is still being
// written, and was read from requestedAt on. hasEnded tells whether a record
// after the range was read.
func EndOfLive(to Position, hasEnded bool, requestedAt time.Time) time.Time {
	if !hasEnded && to.Sequence == 0 && (to.Time.IsZero() || to.Time.After(requestedAt)) {
		return requestedAt
	}
	return to.Time
}
