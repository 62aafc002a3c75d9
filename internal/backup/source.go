package backup

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
	"github.com/leadership-journal/journald/view"
)

// ErrOlderSource means that a restore would not end with the backup that was named.
var ErrOlderSource = errors.New("nothing was changed, because the archive is newer than the backup")

// checkSource refuses a named backup that this program can't judge, or that the archive would override.
func (r *Restore) checkSource(ctx context.Context) error {
	var last journal.Record
	err := r.Source.Each(ctx, 1, view.UntilNewerRules(func(batch []journal.Record) error {
		last = batch[len(batch)-1]
		return nil
	}))
	if err != nil || r.TakesNewest || last.Sequence == 0 {
		return err
	}
	if err := r.Archive.RefreshAll(ctx); err != nil {
		return fmt.Errorf("%w: %w", journal.ErrArchive, err)
	}
	if !r.archiveGoesOnAfter(ctx, &last) {
		return nil
	}
	return fmt.Errorf("%w: that ends with record %d of %s, but the archive at %s goes on to record %d, "+
		"and a restore would take those records too. To restore only the backup, set archive.location to an empty one "+
		"for all instances. To restore all records, add --newest",
		ErrOlderSource, last.Sequence, last.Time.Format(time.RFC3339), r.Location, r.Archive.Last())
}

// archiveGoesOnAfter reports whether the archive has later records of the same journal, readable or not.
// Those of an interrupted restore don't count, so that its command can run again.
func (r *Restore) archiveGoesOnAfter(ctx context.Context, last *journal.Record) bool {
	if r.Archive.Last() <= last.Sequence {
		return false
	}
	errGoesOn := errors.New("the archive goes on")
	err := r.Archive.Each(ctx, last.Sequence, r.Archive.Last(), nil, func(batch []journal.Record) error {
		for i := range batch {
			switch record := &batch[i]; {
			case record.Sequence == last.Sequence && seal.Leaf(record) != seal.Leaf(last):
				return errForeign // copySource refuses that
			case record.Sequence > last.Sequence && record.Event.ID != restoreID(record.Sequence):
				return errGoesOn
			}
		}
		return nil
	})
	return err != nil && !errors.Is(err, errForeign)
}
