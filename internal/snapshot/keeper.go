package snapshot

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// Log has the methods of [journal.Log] that the keeper uses.
type Log interface {
	Follow(ctx context.Context, from uint64, fn func([]journal.Record) error) error
	Last(ctx context.Context) (uint64, error)
}

// Sealer makes the journal tamper-evident by hashing and signing its records;
// package ledger implements it. The keeper calls it only on the active
// instance, but during a failover two instances may briefly both be active.
type Sealer interface {
	// Begin is called when the instance becomes active. It returns the
	// first sequence that Seal needs, or 0 if Seal can start anywhere.
	Begin(ctx context.Context) (from uint64, err error)

	// Seal receives every record from the sequence that Begin returned, in
	// order, together with the view after the last of them. It is also
	// called about once a second with no records. The view is valid only
	// during the call. After an error the keeper waits, and starts over
	// with Begin. With retention the view may at first be ahead of the records.
	Seal(ctx context.Context, records []journal.Record, v *view.View) error

	// End is called when the instance stops being active or the program
	// ends. Seal has had all records by then.
	End(ctx context.Context, v *view.View) error
}

// KeeperOptions configure a [Keeper].
type KeeperOptions struct {
	Store  *Store
	Log    Log
	Active func() bool // reports whether this instance is the active one

	// Newest reports whether this instance is the active one, or was the
	// last one that was active. That instance seals the remaining records
	// when its program ends.
	Newest func() bool

	// Sealer is optional. If nil, the keeper only takes snapshots.
	Sealer Sealer

	// Every is the number of records between two snapshots. It defaults to
	// 50,000.
	Every uint64

	Logger *slog.Logger
}

// defaultEvery is the default number of records between two snapshots. A query
// about the past has to apply this many records at most, which takes about 10
// us of CPU time for each.
const defaultEvery = 50_000

// Keeper periodically stores a snapshot of the view, the state derived from the
// journal, so that a restart or a query about the past need not replay every
// record. It also feeds the records that it reads to the [Sealer].
//
// Every instance of journald runs a keeper, but only the one on the active
// instance does any work. It builds a view of its own, so a slow or failing
// store never delays an election. Errors are logged and retried with backoff.
//
// A snapshot is due after [KeeperOptions.Every] records, provided that they are
// larger in total than the previous snapshot. Another one may be taken at
// shutdown, and after a takeover.
type Keeper struct{ opts KeeperOptions }

// NewKeeper checks the options and returns a keeper. [Keeper.Run] does the
// work.
func NewKeeper(opts KeeperOptions) (*Keeper, error) {
	if opts.Store == nil || opts.Log == nil || opts.Active == nil || opts.Newest == nil ||
		opts.Logger == nil {
		return nil, errors.New("snapshot: Store, Log, Active, Newest and Logger are required")
	}
	if opts.Every == 0 {
		opts.Every = defaultEvery
	}
	return &Keeper{opts: opts}, nil
}

const (
	// checkInterval is how often KeeperOptions.Active is polled.
	checkInterval = time.Second
	// settleTime lets the elections after a takeover go ahead of its snapshot.
	settleTime = 5 * time.Second
	// maxSaveWait limits the time for which a slow save delays the sealing of later records.
	maxSaveWait = 5 * time.Second
	// shutdownTimeout limits the time for the final seal, and for storing a small snapshot.
	shutdownTimeout = 5 * time.Second
	// maxRetryDelay caps the backoff after an error.
	maxRetryDelay = time.Minute
)

// Run works until ctx ends. Then it seals the remaining records, for at most
// shutdownTimeout, stores a last snapshot, and waits for its goroutines.
func (k *Keeper) Run(ctx context.Context) error {
	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()

	var retryDelay time.Duration
	for {
		// At shutdown the instance may have stepped down already. It still
		// seals the remaining records unless another one has taken over.
		if k.opts.Active() || (ctx.Err() != nil && k.opts.Newest()) {
			start := time.Now()
			if err := k.runWhileActive(ctx); err != nil {
				retryDelay = min(2*retryDelay+checkInterval, maxRetryDelay)
				if time.Since(start) > maxRetryDelay {
					retryDelay = checkInterval // a long run resets the backoff
				}
				k.opts.Logger.ErrorContext(ctx, "sealing and snapshots failed",
					"error", err, "retryIn", retryDelay)
				ticker.Reset(retryDelay)
			}
		}

		if ctx.Err() != nil {
			return nil
		}
		select {
		case <-ticker.C:
			ticker.Reset(checkInterval)
		case <-ctx.Done():
		}
	}
}

// runWhileActive works until the instance is no longer active or ctx ends. Then
// it finishes its work.
func (k *Keeper) runWhileActive(ctx context.Context) error {
	graceCtx, cancelGrace := withGracePeriod(ctx, shutdownTimeout)
	defer cancelGrace()

	r, err := k.newRun(graceCtx)
	if err != nil {
		return err
	}
	r.programCtx = ctx
	err = r.run(ctx)

	// If the run ended for a reason other than shutdown, the grace period
	// has not started yet, so finish needs a deadline of its own.
	deadline := time.AfterFunc(shutdownTimeout, cancelGrace)
	defer deadline.Stop()
	r.finish(ctx, err)
	return err
}

// newRun starts a run. It restores the view from the newest snapshot that is
// older than the first sequence the sealer needs.
func (k *Keeper) newRun(ctx context.Context) (*activeRun, error) {
	r := &activeRun{
		Keeper:     k,
		storeCtx:   ctx,
		batches:    make(chan []journal.Record),
		saveResult: make(chan error, 1),
	}
	if k.opts.Sealer != nil {
		var err error
		if r.sealFrom, err = k.opts.Sealer.Begin(ctx); err != nil {
			return nil, fmt.Errorf("begin to seal: %w", err)
		}
	}

	snapshots, err := k.opts.Store.List(ctx)
	if err != nil {
		return nil, err
	}
	r.hasSnapshot = slices.ContainsFunc(snapshots, func(s Snapshot) bool { return !s.isOlder })
	for _, snapshot := range usableSnapshots(snapshots) {
		r.newestSnapshot = snapshot.Sequence
		r.lastSnapshotSize = snapshot.Bytes
	}

	r.view, err = k.opts.Store.loadNewest(ctx, snapshots, "", func(s Snapshot) bool {
		// After a cut an older one may need lost records, or be one that a restore has refused.
		return r.sealFrom == 0 || s.Sequence < r.sealFrom || k.opts.Store.isCut(1)
	})
	if err != nil {
		return nil, err
	}
	r.view.KeepVerdicts()
	if r.next = r.view.Sequence() + 1; r.sealFrom > 0 {
		r.next = min(r.next, r.sealFrom)
	}
	return r, nil
}

// withGracePeriod returns a context that ends some time after its parent, or
// when it is canceled.
func withGracePeriod(ctx context.Context, grace time.Duration) (context.Context, context.CancelFunc) {
	graceCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() {
		timer := time.AfterFunc(grace, cancel)
		context.AfterFunc(graceCtx, func() { timer.Stop() })
	})
	return graceCtx, func() { stop(); cancel() }
}
