package ledger

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/leadership-journal/journald/internal/lib/retry"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
)

// CheckerOptions configure a [Checker].
type CheckerOptions struct {
	Store  *Store
	Log    journal.Log
	Rate   int // maximum records per second; defaults to 20,000
	Logger *slog.Logger
}

const (
	defaultRate = 20_000

	// lengthTimeout is the time that a new leader of the NATS stream may
	// need until it has all records.
	lengthTimeout = 5 * time.Second

	maxRetryDelay = time.Minute
)

// Checker detects records that were lost or changed in storage. An instance
// starts from a snapshot and does not read older records, so such damage would
// otherwise go unnoticed.
//
// Once after startup, the checker rebuilds the journal's Merkle tree and
// compares it with the seals that the [Sealer] has stored: the tiles (blocks of
// 256 record hashes), which identify a changed record, and the signed
// checkpoint, which shows whether the tiles were changed along with it.
//
// ReportDamage may be called from any goroutine.
type Checker struct {
	opts           CheckerOptions
	reportedDamage chan error // errors from ReportDamage

	// The fields below belong to one attempt, and prepare resets them.

	tree       *seal.Tree // tree of the records read so far
	lastTile   *seal.Tile // tile of record hashes to compare next, or nil
	checkpoint *Signed    // newest checkpoint at the start, or nil
	sealedSize uint64     // number of sealed records
}

// NewChecker returns a checker. [Checker.Run] does the work.
func NewChecker(opts CheckerOptions) (*Checker, error) {
	if opts.Store == nil || opts.Log == nil || opts.Logger == nil {
		return nil, errors.New("ledger: Store, Log and Logger are required")
	}
	if opts.Rate <= 0 {
		opts.Rate = defaultRate
	}
	return &Checker{opts: opts, reportedDamage: make(chan error, 1)}, nil
}

// ReportDamage makes Run end and return this error. A [Sealer] calls it when it
// detects that the journal was changed. Only the first call has an effect.
func (c *Checker) ReportDamage(err error) {
	select {
	case c.reportedDamage <- err:
	default:
	}
}

// Run checks the journal at a limited rate, and then waits until ctx ends.
//
// If a record is missing or was changed, it returns an error at once. The error
// names the record and wraps [journal.ErrHole]. After other errors it tries
// again.
func (c *Checker) Run(ctx context.Context) error {
	checkCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	checkResult := make(chan error, 1)
	go func() { checkResult <- c.checkWithRetry(checkCtx) }()

	var err error
	select {
	case err = <-c.reportedDamage:
		cancel()
		return errors.Join(err, <-checkResult)
	case err = <-checkResult:
	}
	if err != nil {
		return err
	}

	// The check found nothing, but the sealer may still report damage.
	select {
	case err := <-c.reportedDamage:
		return err
	case <-ctx.Done():
		return nil
	}
}

// checkWithRetry repeats the check until it has compared all records, or has
// found damage.
func (c *Checker) checkWithRetry(ctx context.Context) error {
	for retryDelay := range retry.Backoff(ctx, time.Second, maxRetryDelay) {
		err := c.check(ctx)
		switch {
		case ctx.Err() != nil:
			return nil // the context of the check has ended
		case err == nil, errors.Is(err, journal.ErrHole):
			return err
		}
		c.opts.Logger.WarnContext(ctx, "checking the seals failed", "error", err, "retryIn", retryDelay)
	}
	return nil
}

// errAllChecked ends the read of the journal after the last sealed record.
var errAllChecked = errors.New("all sealed records were checked")

// check compares all sealed records with the stored hashes, once.
func (c *Checker) check(ctx context.Context) error {
	if err := c.prepare(ctx); err != nil {
		return err
	}
	if c.sealedSize <= c.tree.Size() {
		return nil // nothing has been sealed yet
	}

	start := time.Now()
	err := c.opts.Log.Follow(ctx, c.tree.Size()+1, func(records []journal.Record) error {
		for i := range records {
			if err := c.checkRecord(ctx, &records[i]); err != nil {
				return err
			}
		}

		// Throttle the read to opts.Rate.
		sleep.For(ctx, time.Duration(len(records))*time.Second/time.Duration(c.opts.Rate))
		return nil
	})
	if !errors.Is(err, errAllChecked) {
		return err
	}

	c.opts.Logger.InfoContext(ctx, "checked the seals",
		"sequence", c.sealedSize, "took", time.Since(start).Round(time.Millisecond))
	return nil
}

// prepare reads the newest checkpoint and the number of sealed records from the
// store.
func (c *Checker) prepare(ctx context.Context) (err error) {
	c.lastTile = nil
	// The archive has checks of its own, so this one begins at the cut.
	c.tree, err = c.opts.Store.treeAtCut(ctx, func(t seal.Tile) {
		if t.Level == 0 {
			c.lastTile = &t
		}
	})
	if err == nil {
		err = c.opts.Store.skipCut(ctx, c.tree)
	}
	if err != nil {
		return err
	}
	c.checkpoint, err = c.opts.Store.Newest(ctx)
	if err != nil && !errors.Is(err, ErrNone) {
		return err
	}
	if c.sealedSize, err = c.opts.Store.completeLeaves(ctx); err != nil {
		return err
	}

	// Either may be ahead: tiles are stored between checkpoints, and a
	// checkpoint also covers records that do not fill a tile yet.
	if c.checkpoint != nil {
		c.sealedSize = max(c.sealedSize, c.checkpoint.Size)
	}
	return checkLength(ctx, c.opts.Log, c.sealedSize)
}

// checkLength returns an error if the journal has fewer records than were
// sealed. It gives a lagging NATS server lengthTimeout to catch up.
func checkLength(ctx context.Context, log journal.Log, sealed uint64) error {
	deadline := time.Now().Add(lengthTimeout)
	for {
		last, err := log.Last(ctx)
		switch {
		case err != nil:
			return fmt.Errorf("ask the log for its newest record: %w", err)
		case last >= sealed:
			return nil
		case time.Now().After(deadline):
			return errTruncated(last, sealed)
		}
		if !sleep.For(ctx, lengthTimeout/20) {
			return context.Cause(ctx)
		}
	}
}

// checkRecord adds a record to the tree. When a tile is complete, or the tree
// has the size of the checkpoint, it compares the tree with the stored hashes.
func (c *Checker) checkRecord(ctx context.Context, r *journal.Record) error {
	if r.Sequence != c.tree.Size()+1 {
		return fmt.Errorf("%w: %d to %d are missing; %s",
			journal.ErrHole, c.tree.Size()+1, r.Sequence-1, remedy)
	}

	c.tree.Append(seal.Leaf(r))
	if err := c.checkOrRestoreTile(ctx); err != nil {
		return err
	}
	if c.checkpoint != nil && c.checkpoint.Size == c.tree.Size() {
		if err := c.compareRoot(); err != nil {
			return err
		}
	}

	if c.tree.Size() >= c.sealedSize {
		return errAllChecked
	}
	return nil
}

// checkOrRestoreTile compares a complete tile of the tree with the stored one.
// If the store has no such tile, it stores it again.
func (c *Checker) checkOrRestoreTile(ctx context.Context) error {
	t := c.lastTile
	if t == nil {
		return nil
	}
	c.lastTile = nil

	sealed, err := c.opts.Store.Tiles(ctx)(t.Level, t.Index)
	if errors.Is(err, ErrNone) {
		c.opts.Logger.WarnContext(ctx, "restored a missing tile", "tile", t.Index)
		return c.opts.Store.storeTile(ctx, *t)
	}
	if err != nil {
		return err
	}
	return compareTiles(*t, sealed)
}

// compareRoot compares the root of the tree with the root in the signed
// checkpoint. A person without the signing key can change tiles, but not the
// checkpoint.
func (c *Checker) compareRoot() error {
	// Compare the hashes after the last complete tile first, since they
	// identify the changed record.
	tail := c.tree.Tail()
	tailLength := uint64(len(tail) / tlog.HashSize)
	if i := firstDifference(tail, c.checkpoint.Tail); i < tailLength {
		firstInTail := c.tree.Size() - tailLength + 1
		return errRecordAltered(firstInTail + i)
	}

	if c.tree.Root() != c.checkpoint.Root {
		return errRootMismatch(c.checkpoint.Checkpoint)
	}
	return nil
}
