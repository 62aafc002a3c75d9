package snapshot

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// activeRun is the state of a [Keeper] during one period in which its instance
// is the active one. It applies the journal to a private view, passes the
// records on to the sealer, and saves a snapshot of the view now and then.
//
// Reading the journal and saving a snapshot both block, so each has a goroutine
// of its own:
//
//	follow --batches--> run <--saveResult-- saveSnapshot
//
// At most one save is in flight. There is no lock: only the goroutine that
// calls run and then finish may modify the fields.
type activeRun struct {
	*Keeper
	batches chan []journal.Record

	view     *view.View
	next     uint64 // first sequence that has not been read
	sealFrom uint64 // first sequence that the sealer needs

	newestSnapshot   uint64    // sequence of the newest snapshot when the run started
	newRecords       uint64    // number of records since the last snapshot
	newRecordBytes   uint64    // size of these records
	lastSnapshotSize uint64    // size of the last snapshot
	hasSnapshot      bool      // a snapshot has been saved, by any instance
	retryAt          time.Time // after an error, time of the next attempt to save a snapshot

	isSaving   bool       // a snapshot is being saved
	saveBegan  time.Time  // of that snapshot
	saveResult chan error // receives the result of saving the snapshot

	// storeCtx is the context for seals. It outlives programCtx by
	// shutdownTimeout, so that a write in flight can finish.
	storeCtx, programCtx context.Context
}

// run applies the records of the journal until ctx ends or the instance is no
// longer active. It also ends after an error, which it returns.
func (r *activeRun) run(programCtx context.Context) error {
	ctx, cancel := context.WithCancelCause(programCtx)
	var follower sync.WaitGroup
	defer follower.Wait()
	defer cancel(nil)
	follower.Go(func() { cancel(r.follow(ctx)) })

	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	settled := time.After(settleTime)
	for {
		var err error
		select {
		case batch := <-r.incoming():
			err = r.apply(batch)
		case saveErr := <-r.saveResult:
			err = r.handleSaveResult(ctx, saveErr)
		case <-settled:
			// A predecessor that was killed has left no last snapshot, and faults come in series.
			// The store must exist, since it can't be created while a member is down.
			if r.hasSnapshot && r.isSnapshotDue(r.opts.Every/25) {
				err = r.takeSnapshot()
			}
		case <-ticker.C:
			if !r.opts.Active() {
				return nil
			}
			err = r.seal(nil) // a checkpoint may be due even without new records
		case <-ctx.Done():
			if programCtx.Err() != nil {
				return nil
			}
			return context.Cause(ctx)
		}
		if err != nil {
			return err
		}
	}
}

// incoming returns the channel of the records, or nil while they have to wait. A keeper that catches up, as after an
// import, reads faster than it saves. If it read on, it would skip most snapshots, and queries about the past would be slow.
func (r *activeRun) incoming() <-chan []journal.Record {
	if r.isSaving && r.hasEnoughRecords(r.opts.Every) && time.Since(r.saveBegan) < maxSaveWait {
		return nil
	}
	return r.batches
}

// follow reads the journal and passes its records to run.
func (r *activeRun) follow(ctx context.Context) error {
	err := r.opts.Log.Follow(ctx, r.next, func(batch []journal.Record) error {
		select {
		case r.batches <- batch:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	})
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("follow the log: %w", err)
	}
	return err
}

// apply applies and seals a batch of records, and takes a snapshot if one is
// due.
func (r *activeRun) apply(batch []journal.Record) error {
	for i := range batch {
		if err := view.CheckRules(&batch[i]); err != nil {
			return err
		}
		r.next = batch[i].Sequence + 1
		if batch[i].Sequence > r.view.Sequence() {
			r.view.Apply(&batch[i])
		}
		if batch[i].Sequence > r.newestSnapshot {
			r.newRecords++
			r.newRecordBytes += uint64(len(batch[i].Subject) + len(batch[i].Raw))
		}
	}

	if err := r.seal(batch); err != nil {
		return err
	}
	if r.isSnapshotDue(r.opts.Every) {
		return r.takeSnapshot()
	}
	return nil
}

// seal passes a batch, which may be empty, to the sealer. The view was restored
// from a snapshot and may be behind the sealer, so records before sealFrom are
// skipped.
func (r *activeRun) seal(batch []journal.Record) error {
	for len(batch) > 0 && batch[0].Sequence < r.sealFrom {
		batch = batch[1:]
		if len(batch) == 0 {
			return nil
		}
	}

	if r.opts.Sealer == nil {
		return nil
	}
	if err := r.opts.Sealer.Seal(r.storeCtx, batch, r.view); err != nil {
		return fmt.Errorf("seal: %w", err)
	}
	return nil
}

// isSnapshotDue reports whether to take a snapshot now.
func (r *activeRun) isSnapshotDue(minRecords uint64) bool {
	return !r.isSaving && r.hasEnoughRecords(minRecords) && time.Now().After(r.retryAt)
}

// hasEnoughRecords reports whether the new records are worth a snapshot. The condition on
// bytes keeps the snapshots of a large view from growing faster than the journal.
func (r *activeRun) hasEnoughRecords(minRecords uint64) bool {
	return r.newRecords >= minRecords && r.newRecordBytes > r.lastSnapshotSize
}

// takeSnapshot copies the view, and saves the copy in the background.
func (r *activeRun) takeSnapshot() error {
	snapshot, err := compressView(r.view)
	if err != nil {
		return err
	}

	r.isSaving, r.saveBegan = true, time.Now()
	r.lastSnapshotSize = snapshot.Bytes
	r.newRecords = 0
	r.newRecordBytes = 0

	bucket := bucketMayBeNew
	if r.hasSnapshot {
		bucket = bucketShouldExist
	}
	r.opts.Logger.DebugContext(r.storeCtx, "storing a snapshot",
		"sequence", snapshot.Sequence, "bytes", snapshot.Bytes)
	go func() { r.saveResult <- r.saveSnapshot(snapshot, bucket) }()
	return nil
}

// minSaveRate is the lowest rate in bytes a second for which a shutdown waits.
const minSaveRate = 1 << 20

// saveSnapshot stores a snapshot. At a shutdown it gets a time of its own, because encoding
// a large view may have taken all of shutdownTimeout.
func (r *activeRun) saveSnapshot(snapshot *packedSnapshot, bucket bucketState) error {
	ctx, cancel := withGracePeriod(r.programCtx, shutdownTimeout+time.Duration(len(snapshot.data))*time.Second/minSaveRate)
	defer cancel()
	if err := r.opts.Store.put(ctx, snapshot, bucket); err != nil {
		return fmt.Errorf("store the snapshot at %d: %w", snapshot.Sequence, err)
	}
	return nil
}

// handleSaveResult updates the run after an attempt to save a snapshot. It
// returns errStoreLost, which ends the run. Any other error is only logged, and
// the next attempt waits for the usual number of records, and for at least a
// minute.
func (r *activeRun) handleSaveResult(ctx context.Context, err error) error {
	r.isSaving = false
	switch {
	case errors.Is(err, errStoreLost):
		return err
	case err != nil:
		r.retryAt = time.Now().Add(maxRetryDelay)
		r.opts.Logger.ErrorContext(ctx, "storing a snapshot failed", "error", err)
	default:
		r.hasSnapshot = true
	}
	return nil
}

// finish cleans up after run has returned. If run ended without an error
// (runErr), it seals the remaining records. In either case it waits for the
// save in flight.
func (r *activeRun) finish(ctx context.Context, runErr error) {
	if runErr == nil {
		if err := r.sealRest(); err != nil {
			r.opts.Logger.WarnContext(ctx, "sealing the newest records failed", "error", err)
		}
	}

	if r.isSaving {
		// The only error returned is errStoreLost, which asks to end the run.
		// The run has ended already, so it is dropped without being logged.
		_ = r.handleSaveResult(ctx, <-r.saveResult)
	}

	// A last snapshot at shutdown speeds up the next start. It is taken
	// after as little as a tenth of the usual number of records.
	isShuttingDown := ctx.Err() != nil
	if !isShuttingDown || r.newRecords < r.opts.Every/10 {
		return
	}
	snapshot, err := compressView(r.view)
	if err == nil {
		err = r.saveSnapshot(snapshot, bucketMayBeNew)
	}
	if err != nil {
		r.opts.Logger.WarnContext(ctx, "storing the last snapshot failed", "error", err)
	}
}

// errReachedEnd ends the read of the journal after the last record.
var errReachedEnd = errors.New("reached the end of the log")

// sealRest applies and seals the remaining records of the journal.
func (r *activeRun) sealRest() error {
	if r.opts.Sealer == nil {
		return nil
	}

	last, err := r.opts.Log.Last(r.storeCtx)
	if err != nil {
		return fmt.Errorf("ask the log for its newest record: %w", err)
	}

	if r.next <= last {
		err := r.opts.Log.Follow(r.storeCtx, r.next, func(batch []journal.Record) error {
			if err := r.apply(batch); err != nil {
				return err
			}
			if r.next > last {
				return errReachedEnd
			}
			return nil
		})
		if !errors.Is(err, errReachedEnd) {
			return err
		}
	}

	return r.opts.Sealer.End(r.storeCtx, r.view)
}
