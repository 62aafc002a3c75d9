package journal

import (
	"errors"
	"time"
)

// ErrArchive means that records are only in the archive, and can't be read there now.
var ErrArchive = errors.New("the archive can't be read")

// Cut ends the stream that an instance rebuilds when retention is switched on.
// The records up to it are then only in the archive.
type Cut struct {
	Instance string `json:"instance"`
	unknownMembers
}

// Restore is the first record after a restore from a backup. The journal that
// was lost may have used the sequences after the backup's end, so this record
// skips them. No other record may follow a gap.
//
// It is also the first record of an empty journal that may have taken the place of a
// lost one. Then there is no backup, and both fields are zero.
type Restore struct {
	After    uint64 `json:"after"`    // sequence of the backup's last record
	RootHash string `json:"rootHash"` // Merkle root of the backup
	unknownMembers
}

const (
	// MinRestored is below the sequence of every [Restore], and above those of a
	// journal without one.
	MinRestored = 1 << 40

	// RestoreAlignment divides the sequence before that of a [Restore].
	RestoreAlignment = 1 << 16
)

// The sequence of a [Restore] is the number of ticks since a fixed time. That is above
// every earlier sequence, also of another restore of the same backup, unless a journal
// has averaged more than one record in a tick.
const (
	SequenceTick = 10 * time.Microsecond
	ticksSince   = 1767225600 // 2026-01-01T00:00:00Z
)

// TicksAt returns the clock's sequence at a time.
func TicksAt(now time.Time) uint64 {
	return uint64(max(now.Sub(time.Unix(ticksSince, 0)), 0) / SequenceTick)
}

// AlignedAbove returns the next sequence that a [Restore] may follow.
func AlignedAbove(sequence uint64) uint64 {
	return sequence + RestoreAlignment - sequence%RestoreAlignment
}

// Previous returns the sequence of the record before this one, or 0.
func (r *Record) Previous() uint64 {
	d, ok := r.Event.Data.(*Restore)
	if ok && r.Err == nil && r.Sequence > max(d.After, MinRestored) && r.Sequence%RestoreAlignment == 1 {
		return d.After
	}
	return r.Sequence - 1
}

// Follows reports whether no record is missing between a sequence and this record.
func (r *Record) Follows(sequence uint64) bool {
	return r.Sequence == sequence+1 || r.Previous() == sequence
}

func (d *Cut) validate(c *checker) { c.singleLine("instance", d.Instance, 1, maxTextLength) }

func (d *Restore) validate(c *checker) {
	if d.After == 0 && d.RootHash == "" {
		return
	}
	c.positive("after", d.After)
	c.singleLine("rootHash", d.RootHash, 1, maxNameLength)
}
