package kubernetes

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/lib/retry"
	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/internal/wire/lockrecord"
	"github.com/leadership-journal/journald/journal"
)

// loss is the end of a holding, for which a cause is sought. Only what happened to the
// holder while it stopped is a cause. A leader that can't renew its lock also exits with
// an error, but later, and a pod that has hung may be deleted afterwards.
type loss struct {
	id        objectID
	elections []observer.Key
	holder    *journal.LeaderInfo
	revision  uint64 // of the lock at its last renewal
	duration  time.Duration
	heldSince time.Time

	// The holder has stopped between these times.
	earliest, latest time.Time
	isReleased       bool

	pod, node string // empty unless they are known
	namespace string // of the pod
}

const (
	// stampTolerance allows for the whole seconds of Kubernetes, and for the clocks of nodes.
	stampTolerance = 2 * time.Second

	// Kubernetes shows a cause this long after the stop at the latest. A node counts as
	// not ready after 50 s without a heartbeat, by default.
	podStatusDelay, nodeStatusDelay = 15 * time.Second, 65 * time.Second

	// causeHeadStart is how long the next term waits for the cause, so that the
	// notification of a failover has it. It does not wait if a target, and so traffic, follows it.
	causeHeadStart = 200 * time.Millisecond

	maxConcurrentSearches = 8
)

// newLoss describes the end of the present holding of l. released is zero unless
// the holder has given the lock up.
func (l *lock) newLoss(released time.Time) *loss {
	s := &loss{
		id: l.id, elections: slices.Collect(maps.Keys(l.leaders())), holder: l.record.Leader(), heldSince: l.heldSince(),
		revision: l.renewedRevision, duration: l.record.Duration, earliest: l.renewedAt, latest: l.renewalDueAt(),
	}
	if !released.IsZero() && released.Before(s.latest.Add(stampTolerance)) {
		s.earliest, s.latest, s.isReleased = released, released, true
	}
	return s
}

// includes reports whether a time is that of the stop, give or take these margins.
func (s *loss) includes(at time.Time, before, after time.Duration) bool {
	return at.After(s.earliest.Add(-before-stampTolerance)) && at.Before(s.latest.Add(after+stampTolerance))
}

// noteVersion is like seekCause, for the next version of a lock, which may end a holding.
func (t *lockTracker) noteVersion(l *lock, next *lockrecord.Record, written, acquired, released time.Time) (begin func()) {
	t.incidents.noteWrite(l.renewedAt, written)
	if next.Holder != "" && next.Holder != l.record.Holder { // it has read the lock just before
		t.incidents.noteWrite(acquired, acquired)
	}
	if !l.isHeld() || next.Holder == l.record.Holder {
		return func() {}
	}
	return t.seekCause(l.newLoss(released))
}

// seekCause prepares the search for the cause of a loss. The caller must hold t.mu,
// report the end of the term, and then call begin.
func (t *lockTracker) seekCause(s *loss) (begin func()) {
	if s.holder == nil || s.duration == 0 || len(s.elections) == 0 {
		return func() {}
	}
	key := s.elections[0]
	t.queue.add(key, func(_ context.Context, r *observer.Recorder) error {
		known := r.Properties(key, s.holder)
		s.pod, s.node = known[podProperty], known[nodeProperty]
		s.namespace = cmp.Or(known[namespaceProperty], s.id.namespace)
		return nil
	})
	return func() {
		t.queue.add(key, func(ctx context.Context, r *observer.Recorder) error {
			if s.pod != "" && !r.HasTargets(key) {
				soon, cancel := context.WithTimeout(ctx, causeHeadStart)
				defer cancel()
				if cause := t.findCause(soon, s); cause != nil && len(s.elections) == 1 {
					return r.RecordCause(ctx, key, s.holder, s.earliest, *cause)
				}
			}
			t.queue.goroutines.Go(func() { t.awaitCause(ctx, s) })
			return nil
		})
	}
}

// awaitCause looks for a cause until Kubernetes would have shown one, and records it.
func (t *lockTracker) awaitCause(ctx context.Context, s *loss) {
	if s.pod == "" && s.heldSince.Before(t.began) { // the journal may have forgotten the pod with a takeover
		s.pod = hostOf(s.holder.Candidate)
	}
	delay := nodeStatusDelay
	if s.isReleased || s.node == "" {
		delay = podStatusDelay
	}
	var cause *journal.TermCause
	began := time.Now()
	for range retry.Backoff(ctx, time.Second, 5*time.Second) {
		isLast := time.Since(s.latest) > max(delay, s.duration+lapsesTogether) && t.incidents.isSettled()
		if cause = t.findCause(ctx, s); cause != nil || isLast || time.Since(began) > abandonedAfter {
			break
		}
	}
	if cause = cmp.Or(cause, t.incidents.massFailover(s)); cause == nil || ctx.Err() != nil {
		return
	}
	for _, key := range s.elections {
		t.queue.add(key, func(ctx context.Context, r *observer.Recorder) error {
			return r.RecordCause(ctx, key, s.holder, s.earliest, *cause)
		})
	}
}

// findCause returns the cause that Kubernetes shows by now, or nil.
func (t *lockTracker) findCause(ctx context.Context, s *loss) *journal.TermCause {
	outage := t.incidents.outageCause(s)
	if !isPodName(s.pod) || !t.incidents.isSettled() {
		return outage
	}
	select {
	case t.searches <- struct{}{}:
		defer func() { <-t.searches }()
	case <-ctx.Done():
		return nil
	}
	// With few locks, the silence after a crash can look like the beginning of an outage.
	// And after an outage, a node may be late with its heartbeat.
	cause := cmp.Or(t.podFinder.podCause(ctx, s), outage)
	if cause == nil {
		cause = t.podFinder.nodeCause(ctx, s)
	}
	if ctx.Err() != nil {
		return nil // an answer that was cut short may have had a more exact cause
	}
	return cause
}
