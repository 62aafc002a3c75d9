// Package history answers questions about the past of a journal: the view at a
// time or a sequence, the verdicts on old records, and the timeline. It starts
// from the nearest snapshot, and replays the records after it.
package history

import (
	"context"

	"github.com/leadership-journal/journald/internal/history/records"
	"github.com/leadership-journal/journald/journal"
)

// Log is the journal. It can also read single records.
type Log interface {
	journal.Log

	// Read returns up to limit records from a sequence on, read from the
	// leader of the stream.
	Read(ctx context.Context, from uint64, limit int) ([]journal.Record, error)
}

// Reader selects records by subject.
type Reader interface {
	// Each passes the records that are stored now to yield, in order, until
	// yield returns false.
	Each(ctx context.Context, q records.Query, yield func(*journal.Record) bool) error
}
