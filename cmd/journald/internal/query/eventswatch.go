package query

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/replay"
)

// eventWatch continues `journald get events --watch` after the initial listing.
// The server's stream has no end, so --to and --limit are applied here.
type eventWatch struct {
	command          *getCommand
	out              *cli.Printer
	group, component string
	from, to         replay.Position

	count        int    // records printed, including the listing
	lastSequence uint64 // newest of them, or 0 if there is none
}

// errWatchComplete stops a watch that has reached --to or --limit.
var errWatchComplete = errors.New("all requested records were printed")

// run prints new records until --to or --limit is reached, or ctx ends. started
// is the time at which the listing began.
func (w *eventWatch) run(ctx context.Context, started time.Time) (err error) {
	w.from, w.to, err = cli.ParseRange(&w.command.from, &w.command.to, started)
	if err != nil {
		return err
	}

	endsInPast := !w.to.Time.IsZero() && !w.to.Time.After(started)
	if endsInPast || w.isComplete() {
		return nil
	}
	if err := w.stream(ctx); !errors.Is(err, errWatchComplete) {
		return err
	}
	return nil
}

func (w *eventWatch) stream(ctx context.Context) error {
	streamCtx := ctx
	if !w.to.Time.IsZero() {
		var cancel context.CancelFunc
		streamCtx, cancel = context.WithDeadlineCause(ctx, w.to.Time, errWatchComplete)
		defer cancel()
	}

	// Without a record to continue from, the stream begins at the end of the
	// journal, and skips the records that were stored since the listing.
	var onConnect func() error
	if w.lastSequence == 0 {
		onConnect = func() error { return w.printMissed(ctx) }
	}

	w.command.MayChangeServer = true
	query := cli.FilterQuery(w.group, w.component, w.command.kind)
	err := w.command.WatchRecords(streamCtx, query, w.lastSequence, onConnect, w.printRecord)
	if errors.Is(context.Cause(streamCtx), errWatchComplete) {
		// The last records of the range may still have been on their way.
		return w.printMissed(ctx)
	}
	return err
}

// printMissed lists the stored records that have not been printed yet.
func (w *eventWatch) printMissed(ctx context.Context) error {
	rest := *w.command
	rest.to = cli.WhenFlag{} // printRecord must see a later record to end the watch
	switch {
	case w.lastSequence > 0:
		rest.from.Position = cli.FormatPosition(replay.Position{Sequence: w.lastSequence + 1})
	case w.fromIsOffset():
		// Lengthen the offset, so that it still means the same moment.
		rest.from.Position = "-" + max(time.Since(w.from.Time), 0).String()
	}

	return rest.readEvents(ctx, w.group, w.component, func(page []api.Record) error {
		for i := range page {
			if err := w.printRecord(&page[i]); err != nil {
				return err
			}
		}
		return nil
	})
}

// printRecord prints a record if it is new and in the range. It returns
// errWatchComplete if no later record would be printed.
func (w *eventWatch) printRecord(r *api.Record) error {
	if w.isComplete() || w.to.After(r.Sequence, r.Time) {
		return errWatchComplete
	}
	isEarly := !w.fromIsOffset() && w.from.Before(r.Sequence, r.Time)
	if isEarly || r.Sequence <= w.lastSequence {
		return nil
	}

	if err := w.out.Print(eventListing([]api.Record{*r})); err != nil {
		return err
	}
	w.out.OmitHeader = true
	w.count++
	w.lastSequence = r.Sequence

	if w.isComplete() {
		return errWatchComplete
	}
	return nil
}

// fromIsOffset reports whether --from has the form -15m. The server resolves
// that by its own clock, so w.from can't be compared with a record's time.
func (w *eventWatch) fromIsOffset() bool { return strings.HasPrefix(w.command.from.Position, "-") }

func (w *eventWatch) isComplete() bool {
	limitReached := w.command.limit > 0 && w.count >= w.command.limit
	endReached := w.to.Sequence > 0 && w.lastSequence >= w.to.Sequence
	return limitReached || endReached
}
