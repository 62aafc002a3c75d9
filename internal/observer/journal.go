package observer

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// Journal gives a [Recorder] access to the log of records, and to the view: the
// state that results from applying them. The view may lag behind the log.
type Journal struct {
	Log journal.Log

	// Admit returns an error while the journal has no room for events. It may be nil.
	Admit func(context.Context, []journal.Event) error

	// Read calls a function with the current view. The function must not
	// keep the view.
	Read func(func(*view.View))
}

// recordReader is a log that reads single records faster than Follow does.
type recordReader interface {
	Read(ctx context.Context, from uint64, limit int) ([]journal.Record, error)
}

// errStopFollowing is returned from a callback to stop Log.Follow, which would
// otherwise wait for more records. It is never passed on to callers.
var errStopFollowing = errors.New("the record was found")

// await waits until the view has the record with this sequence.
func (j *Journal) await(ctx context.Context, sequence uint64) error {
	for {
		var isApplied bool
		if j.Read(func(v *view.View) { isApplied = v.Sequence() >= sequence }); isApplied {
			return nil
		}
		if !sleep.For(ctx, pollInterval) {
			return context.Cause(ctx)
		}
	}
}

// recordPublisher returns the source of the event with this sequence.
func (j *Journal) recordPublisher(ctx context.Context, sequence uint64) (source string, err error) {
	if log, ok := j.Log.(recordReader); ok {
		records, err := log.Read(ctx, sequence, 1)
		if err != nil {
			return "", fmt.Errorf("read record %d: %w", sequence, err)
		}
		if len(records) == 1 {
			return records[0].Event.Source, nil
		}
	}

	err = j.Log.Follow(ctx, sequence, func(records []journal.Record) error {
		source = records[0].Event.Source
		return errStopFollowing
	})
	if errors.Is(err, errStopFollowing) {
		return source, nil
	}
	return "", fmt.Errorf("read record %d: %w", sequence, err)
}

// lastImportedRecordTime returns the time of the last record that was imported
// from the log of another system. An import needs an empty journal, so the
// imported records are those before the first takeover, which journald writes
// when it starts.
func (j *Journal) lastImportedRecordTime(ctx context.Context) (end time.Time, err error) {
	err = j.Log.Follow(ctx, 1, func(records []journal.Record) error {
		for i := range records {
			if _, ok := records[i].Event.Data.(*journal.Takeover); ok {
				return errStopFollowing
			}
			end = records[i].Time
		}
		return nil
	})
	if errors.Is(err, errStopFollowing) {
		return end, nil
	}
	return end, fmt.Errorf("find the end of the imported log: %w", err)
}
