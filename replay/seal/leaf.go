package seal

import (
	"crypto/sha256"
	"strconv"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/leadership-journal/journald/journal"
)

// leafPrefix distinguishes the hash of a leaf from that of an inner node (RFC
// 6962, section 2.1).
const leafPrefix = 0

// Leaf returns the hash of a record as it is stored. It covers the sequence,
// the time in the journal, the subject and the message. The record with
// sequence n is leaf n-1 of the journal's tree.
//
// The hashed text is unambiguous, because a subject can't contain a newline:
//
//	0x00 SEQUENCE "\n" UNIXNANOS "\n" SUBJECT "\n" MESSAGE
//
// Both numbers are in decimal.
//
// A redacted record has the hash that its file states, which proves nothing
// about its content.
func Leaf(r *journal.Record) (leaf tlog.Hash) {
	if r.Redacted != nil {
		return *r.Redacted
	}

	head := append(make([]byte, 0, 256), leafPrefix)
	head = append(strconv.AppendUint(head, r.Sequence, 10), '\n')
	head = append(strconv.AppendInt(head, r.Time.UnixNano(), 10), '\n')
	head = append(append(head, r.Subject...), '\n')

	sum := sha256.New()
	sum.Write(head)
	sum.Write(r.Raw)
	sum.Sum(leaf[:0])
	return leaf
}
