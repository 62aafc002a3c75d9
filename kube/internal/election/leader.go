package election

import (
	"context"
	"errors"
	"fmt"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// renew keeps the Lease until ctx ends or the term is lost.
func (e *Elector) renew(ctx context.Context) {
	for {
		sleep(ctx, e.config.RetryPeriod, e.changes)
		if ctx.Err() != nil || e.Err() != nil {
			return
		}
		sent, wasHeld := time.Now(), e.IsHeld()
		switch err := e.rewrite(ctx, note{}); {
		case err == nil:
			e.extend(sent.Add(e.config.validity()))
			if !wasHeld && e.IsHeld() {
				e.config.Logger.Info("The Lease is renewed, and nobody else has led meanwhile")
			}
		case errors.Is(err, ErrLost):
			e.lose(err)
		case ctx.Err() == nil:
			e.config.Logger.Error(err, "Failed to renew the Lease", "paused", !e.IsHeld())
		}
	}
}

func (e *Elector) release(ctx context.Context, work Work) error {
	return e.rewrite(ctx, note{
		Released: work == Stopped, Stopping: work == Stopping, Overdue: work == Overdue, Successor: e.reporter.Successor(),
	})
}

// repeatNotice keeps the standbys waiting until the process exits, which alone shows that its work has
// stopped. With the default times it gives up after the 30 s that Kubernetes allows a pod for its stop.
func (e *Elector) repeatNotice(ctx context.Context) {
	limit := e.config.LeaseDuration + e.config.RenewDeadline
	e.config.Logger.Info("The standbys wait until this process has exited", "wait", limit+e.config.notice())
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for sleep(ctx, e.config.RetryPeriod, nil); ctx.Err() == nil; sleep(ctx, e.config.RetryPeriod, nil) {
		if err := e.release(ctx, Stopping); errors.Is(err, ErrLost) {
			return
		} else if err != nil && ctx.Err() == nil {
			e.config.Logger.Error(err, "Failed to keep the standbys waiting")
		}
	}
}

// rewrite writes the Lease if it still shows this term. So its success proves
// that nobody else has led, however long ago the last renewal was.
func (e *Elector) rewrite(ctx context.Context, n note) error {
	lease, err := e.write(ctx, e.lease, n)
	if err == nil {
		e.lease = lease
	}
	if !apierrors.IsConflict(err) && !apierrors.IsNotFound(err) {
		return err
	}

	if lease, err = e.read(ctx); err != nil {
		return err
	}
	isDeleted := lease == nil
	if isDeleted {
		lease = e.lease.DeepCopy()
		lease.ResourceVersion, lease.UID, lease.ManagedFields = "", "", nil
	}
	if !isSameTerm(lease, e.lease) {
		return fmt.Errorf("%w: the holder of the Lease is now %q", ErrLost, holderOf(lease))
	}

	// A new object has no version to prove anything with. It continues the term
	// only while that is valid, since the standbys wait for so long.
	isTooLate := func() bool { return isDeleted && !e.IsHeld() }
	if !isTooLate() {
		lease, err = e.write(ctx, lease, n)
	}
	if isTooLate() {
		return fmt.Errorf("%w: the Lease was deleted", ErrLost)
	}
	if err == nil {
		e.lease = lease
	}
	return err
}
