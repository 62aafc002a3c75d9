package journal

import (
	"errors"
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
	c.positive("after", d.After)
	c.singleLine("rootHash", d.RootHash, 1, maxNameLength)
}
