package zk

import (
	"context"
	"time"

	"github.com/cenkalti/backoff/v5"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/projector"
)

const (
	// Bounds of the backoff after a failure, before a jitter of up to 50%. The
	// maximum is low so that restored permissions are noticed soon.
	minWatchBackoff = 200 * time.Millisecond

	maxWatchBackoff = 5 * time.Second

	gapReportDelay = 5 * time.Second // duration of an outage after which a gap is reported
)

// watcher tells the journal when somebody else changes the znodes of one
// component. It lasts as long as one session.
//
// A ZooKeeper watch only says that a node has changed, and by the time of the
// read it may have changed again. The watcher therefore counts the changes by
// the nodes' versions, and subtracts journald's own writes. If it can't account
// for all of them, it reports a gap, which means that changes were missed,
// followed by the current state.
type watcher struct {
	object           *object
	session          *session
	report           func(projector.Observation)
	lastState        leadership // newest state that is accounted for
	reportedSinceGap bool       // a state was reported since the last gap
}

// run reads and watches the object until ctx ends. After a failure it waits,
// longer each time, and starts again.
func (w *watcher) run(ctx context.Context) {
	delays := &backoff.ExponentialBackOff{
		InitialInterval:     minWatchBackoff,
		RandomizationFactor: backoff.DefaultRandomizationFactor,
		Multiplier:          backoff.DefaultMultiplier,
		MaxInterval:         maxWatchBackoff,
	}
	delays.Reset()

	for {
		err := w.readAndWatch(ctx, delays.Reset)
		if ctx.Err() != nil {
			return
		}

		if w.reportedSinceGap {
			w.reportedSinceGap = false
			w.reportGap()
		}
		delay := delays.NextBackOff()
		w.object.target.client.opts.Logger.Warn("watch of a znode failed",
			"path", w.object.path, "retryIn", delay, "error", err)
		sleep.For(ctx, delay)
	}
}

// readAndWatch reports the current state, calls started, and then reports each
// change. It returns the first error.
func (w *watcher) readAndWatch(ctx context.Context, started func()) error {
	watch := newObjectWatch(w.object)
	defer watch.close()
	if err := w.reportCurrentState(ctx, watch); err != nil {
		return err
	}
	if err := w.object.checkParentACL(ctx, w.session); err != nil {
		return err
	}
	started()

	for {
		select {
		case <-watch.fired:
			if err := w.handleEvent(ctx, watch); err != nil {
				return err
			}
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// reportCurrentState reports the current state after a gap.
//
// After a gap, the journal accepts an observation of any revision, so a stale
// one would look as if somebody had undone journald's last write. The read is
// therefore repeated if a write has ended in the meantime.
func (w *watcher) reportCurrentState(ctx context.Context, watch *objectWatch) error {
	defer w.session.suspendReadBatching()()
	for {
		finishedWrites := w.object.finishedWriteCount()
		v, err := watch.read(ctx, w.session)
		if err != nil {
			return err
		}

		isCurrent := w.object.resetCache(v, finishedWrites)
		if isCurrent {
			w.lastState = w.object.leadershipInVersion(v)
			w.reportedSinceGap = true
			w.report(w.lastState.observation(w.object.component))
			return nil
		}
	}
}

// handleEvent reports a change by somebody else. If a change was missed, it
// reports a gap, and then the current state.
func (w *watcher) handleEvent(ctx context.Context, watch *objectWatch) error {
	v, err := watch.read(ctx, w.session)
	if err != nil {
		return err
	}

	next := w.object.leadershipInVersion(v)
	ownWrites := w.object.cacheWatchedVersion(v, &next)
	complete := w.reportChanges(&next, ownWrites)
	if !complete {
		w.reportGap()
		return w.reportCurrentState(ctx, watch)
	}
	return nil
}

// reportChanges reports the changes by others between the last version and
// next. The parameter ownWrites has journald's writes in between. If a change
// was missed, it returns false.
func (w *watcher) reportChanges(next *leadership, ownWrites []ownWrite) bool {
	for i := range ownWrites {
		write := &ownWrites[i]

		// If the write was based on a version that the watch has not seen,
		// journald has overwritten somebody else's change. Report it anyway.
		if write.before.revision > w.lastState.revision {
			if ok := w.reportOneChange(&write.before); !ok {
				return false
			}
		}
		if write.after.revision > w.lastState.revision {
			w.lastState = write.after
		}
	}
	return w.reportOneChange(next)
}

// reportOneChange reports one change by somebody else. If there was more than
// one, it returns false: the server counts changes, but only the newest version
// can be read.
func (w *watcher) reportOneChange(next *leadership) bool {
	before := w.lastState
	if before.znodeChangeCountTo(next) > 1 {
		return false
	}
	w.lastState = *next
	if before.needsReport(next) {
		w.report(next.observation(w.object.component))
	}
	return true
}

func (w *watcher) reportGap() {
	w.report(projector.Observation{Component: w.object.component, Gap: true})
}
