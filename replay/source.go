package replay

import (
	"context"

	"github.com/leadership-journal/journald/journal"
)

// Source reads a journal back, from its first record to its end. Package
// replay/source opens a server, an exported file or an archive as one.
type Source interface {
	// Each calls fn with the records starting at sequence from, in order,
	// in batches that fn may keep. Both 0 and 1 mean the first record.
	//
	// If a record is missing or damaged, the error says where. Records
	// delivered before that point may be wrong too, so rely on them only if
	// Each returns nil. If fn returns an error, Each stops and returns it
	// unchanged.
	Each(ctx context.Context, from uint64, fn func([]journal.Record) error) error
}
