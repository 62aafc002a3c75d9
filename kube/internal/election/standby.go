package election

import (
	"context"
	"math"
	"strconv"
	"time"

	coordination "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
)

// contend returns the Lease once it is acquired, and keeps renewing it.
func (e *Elector) contend() (*coordination.Lease, error) {
	e.campaign.Lock()
	defer e.campaign.Unlock()
	if err := e.work.Err(); err != nil {
		return nil, err
	}
	e.spawn(func() { e.watch(e.background) })
	e.spawn(func() { e.reporter.Run(e.background) })
	if err := e.acquire(e.work); err != nil {
		return nil, err
	}

	won := e.lease
	e.leaveTrace()
	e.reporter.Lead(e.Token(), e.predecessor)
	e.spawn(func() { e.renew(e.background) })
	e.spawn(func() {
		select {
		case <-e.Lost():
			e.stopWork()
		case <-e.background.Done():
		}
	})
	return won, nil
}

func (e *Elector) acquire(ctx context.Context) error {
	var seen sighting
	standby := e.newStandby()
	defer standby.Stop()
	for hasChanged := false; ctx.Err() == nil; {
		pause := e.config.RetryPeriod * 3 / 2 // a working watch is sooner
		lease, err := e.read(ctx)
		if err != nil {
			seen.isBlind = true
		} else {
			lease = e.releaseIfCrashed(ctx, standby, lease)
			e.announce(seen.last, lease)
			seen.update(lease, hasChanged, time.Now())
			if left := e.announceWait(&seen) - time.Since(seen.since); left > 0 {
				pause = min(pause, left)
			} else if err = e.take(ctx, lease); err == nil {
				return nil
			}
		}
		if err != nil && ctx.Err() == nil && !apierrors.IsConflict(err) && !apierrors.IsAlreadyExists(err) {
			e.config.Logger.Error(err, "Failed to contend for the Lease")
		}
		hasChanged = sleep(ctx, pause, e.changes)
	}
	return ctx.Err()
}

func (e *Elector) announce(before, now *coordination.Lease) {
	if e.config.OnNewLeader == nil || now == nil || (before != nil && holderOf(before) == holderOf(now)) {
		return
	}
	if holder := holderOf(now); holder != "" && holder != e.config.Lock.Identity() {
		go e.config.OnNewLeader(holder) // as in client-go, it may block
	}
}

// sighting is what a standby knows of the Lease. All times are by its own clock.
type sighting struct {
	last      *coordination.Lease // nil if it has never seen one
	isMissing bool
	since     time.Time // unchanged since
	readAt    time.Time
	isBlind   bool   // a read has failed after readAt
	logged    string // the reason of the wait
}

// update takes the result of a read. hasChanged is the word of the watch.
func (s *sighting) update(lease *coordination.Lease, hasChanged bool, now time.Time) {
	switch {
	case lease == nil:
		if !s.isMissing || hasChanged || s.isBlind { // it may have come and gone
			s.since = now
		}
	case s.last == nil || s.isMissing || !isSameRenewal(s.last, lease):
		s.since = now
	case s.isBlind:
		if n, _ := noteOf(lease); n.Pauses { // its holder could not renew either
			s.since = s.since.Add(now.Sub(s.readAt))
		}
	}
	if lease != nil {
		s.last = lease
	}
	s.isMissing, s.readAt, s.isBlind = lease == nil, now, false
}

// isSameRenewal ignores metadata, so that a tool that edits it keeps no dead
// holder in place.
func isSameRenewal(a, b *coordination.Lease) bool {
	return isSameTerm(a, b) && a.Spec.RenewTime.Equal(b.Spec.RenewTime)
}

func isSameTerm(a, b *coordination.Lease) bool {
	return holderOf(a) == holderOf(b) && a.Spec.AcquireTime.Equal(b.Spec.AcquireTime)
}

// announceWait returns how long the Lease must stay as it is, and logs each new reason for that.
func (e *Elector) announceWait(s *sighting) time.Duration {
	wait, reason := e.waitFor(s)
	if more := e.deference(s); more > 0 {
		wait, reason = wait+more, reason+"; other standbys go first, because of an order or a failed check"
	}
	if wait > 0 && reason != s.logged {
		e.config.Logger.Info("Waiting for the Lease", "reason", reason, "wait", wait)
	}
	s.logged = reason
	return wait
}

// waitFor returns how long the Lease must stay as it is, until nobody else works.
func (e *Elector) waitFor(s *sighting) (_ time.Duration, reason string) {
	c := &e.config
	if s.last == nil { // the API server keeps no trace of a deleted Lease, so a first start looks the same
		return c.LeaseDuration, "it is missing, and may have been deleted under a holder that still works"
	}
	duration := time.Duration(ptr.Deref(s.last.Spec.LeaseDurationSeconds, 0)) * time.Second
	n, hasNote := noteOf(s.last)
	switch holder := holderOf(s.last); {
	case s.isMissing: // anybody may have held it last
		return max(duration, c.LeaseDuration) + c.RenewDeadline, "it was deleted, and its last holder may still work"
	case holder == c.Lock.Identity() && !isOtherProcess(e.predecessor), holder == "" && n.Released:
		return 0, "it is free"
	case n.Stopping, n.Overdue:
		return duration, "the work of its last holder may still be stopping"
	case hasNote && holder == "":
		return duration, "it was emptied, and its last holder may still work"
	case hasNote:
		return duration, "it is held by " + holder
	case holder == "":
		return c.RetryPeriod, "a stock elector has released it, which does not wait for its work"
	}
	return duration + c.RenewDeadline, "it is held by the stock elector " + holderOf(s.last) + ", which works on while it tries to release"
}

// deference returns the head start of better standbys. It is bounded, so neither
// an order nor a check can leave the Lease without a holder.
func (e *Elector) deference(s *sighting) (d time.Duration) {
	if s.last == nil {
		return 0
	}
	n, _ := noteOf(s.last)
	if n.Successor != "" {
		if n.Successor == PodName() {
			return 0
		}
		d += e.config.RetryPeriod
	}
	if e.reporter.StandsBack() {
		d += e.config.RetryPeriod
	}
	return d
}

// take begins a term, unless the Lease has changed. If free is nil, it creates it.
func (e *Elector) take(ctx context.Context, free *coordination.Lease) error {
	lease := &coordination.Lease{ObjectMeta: meta.ObjectMeta{Name: e.config.Lock.LeaseMeta.Name}}
	var transitions int32
	if free != nil {
		lease, transitions = free.DeepCopy(), ptr.Deref(free.Spec.LeaseTransitions, 0)+1
	}
	sent := time.Now()
	lease.Spec = coordination.LeaseSpec{
		HolderIdentity:       ptr.To(e.config.Lock.Identity()),
		LeaseDurationSeconds: ptr.To(int32(math.Ceil(e.config.LeaseDuration.Seconds()))),
		AcquireTime:          ptr.To(meta.NewMicroTime(sent)),
		LeaseTransitions:     &transitions,
	}

	// A canceled write might succeed, and nobody would release that Lease.
	lease, err := e.write(context.WithoutCancel(ctx), lease, note{})
	if err != nil {
		return err
	}
	if time.Since(sent) >= e.config.validity() {
		return context.DeadlineExceeded // the process was frozen
	}

	// Resource versions rise, also across a deletion (KEP-5504).
	token, err := strconv.ParseUint(lease.ResourceVersion, 10, 64)
	if err != nil {
		token = 0
		e.config.Logger.Error(err, "The term has no fencing token, since the version of the Lease is no number")
	}
	e.lease = lease
	e.token.Store(token)
	e.extend(sent.Add(e.config.validity()))
	return nil
}
