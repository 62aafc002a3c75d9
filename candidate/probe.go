package candidate

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/leadership-journal/journald/client"
)

// probe ties the lease to the leader's ability to work. A process with a hung
// disk can still send heartbeats, and would keep its leadership forever. So
// [Config.Probe] is called before each renewal, and if it fails or hangs, the
// renewal is skipped and the lease runs out.
//
// This only helps if there is a successor, that is, another candidate that can
// take over. Without one, the lease is renewed regardless of the result.
//
// At most one call runs at a time, so hung calls don't pile up. Only the
// renewal in progress uses the probe, so it needs no lock.
type probe struct {
	// call is Config.Probe. If nil, every renewal is allowed.
	call func(context.Context) error
	// result receives the result of the running probe. It is nil if there is
	// none.
	result chan error
	// failureIgnored is set once an ignored failure of the probe has been
	// logged, until the probe succeeds again.
	failureIgnored bool
}

var errProbeHangs = errors.New("it hangs")

// start calls the probe in the background, unless the previous one is still
// running.
func (p *probe) start(ctx context.Context, timeout time.Duration) (started bool) {
	if len(p.result) > 0 {
		// The previous probe returned after its renewal had given up on it.
		// Discard the stale result.
		p.result = nil
	}
	if p.result != nil {
		return false
	}

	result := make(chan error, 1)
	p.result = result
	go func() {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		result <- p.call(ctx)
	}()
	return true
}

// runProbe returns nil if the lease may be renewed: the probe has succeeded, or
// no other candidate can take over.
//
// If the probe hangs and there is no successor, the renewal is delayed by at
// most half of the interval. Otherwise the lease would expire.
func (l *lease) runProbe(ctx context.Context, interval time.Duration) error {
	p := &l.probe
	if p.call == nil {
		return nil
	}

	// A candidate without a successor renews its lease even if the probe hangs.
	// It first gives a new probe half of the renewal interval, but doesn't wait
	// for one that hangs from an earlier renewal.
	graceTimer := time.NewTimer(0)
	defer graceTimer.Stop()
	if p.start(ctx, interval) {
		graceTimer.Reset(interval / 2)
	}

	ctx, cancel := context.WithTimeoutCause(ctx, interval, errProbeHangs)
	defer cancel()
	var noSuccessor <-chan struct{} // nil, and so blocking, until graceTimer fires
	for {
		select {
		case err := <-p.result:
			p.result = nil
			return l.ignoreProbeErrorIfNoSuccessor(err)
		case <-graceTimer.C:
			noSuccessor = l.noSuccessorChannel()
		case <-noSuccessor:
			return l.ignoreProbeErrorIfNoSuccessor(errProbeHangs)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// ignoreProbeErrorIfNoSuccessor returns the error of the probe. If no other
// candidate can take over, it returns nil.
func (l *lease) ignoreProbeErrorIfNoSuccessor(err error) error {
	if err == nil {
		l.probe.failureIgnored = false
		return nil
	}
	if !isClosed(l.noSuccessorChannel()) {
		return err
	}

	if !l.probe.failureIgnored {
		l.logger.Warn("the probe failed, but the lease is renewed, since no other candidate can take over",
			"candidate", l.key.Candidate, "group", l.key.Group, "error", err)
	}
	l.probe.failureIgnored = true
	return nil
}

// noSuccessorChannel returns a channel that is closed while no other candidate
// can take over.
func (l *lease) noSuccessorChannel() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.noSuccessor
}

// setSuccessors records whether another candidate can take over. While the
// journal is unreachable, the last known answer counts.
//
// A wrong answer can't lead to two leaders: nobody is granted a term before the
// lease of its holder has ended, and journald ends the lease of a leader that
// does not yield.
func (l *lease) setSuccessors(terms []client.Term) {
	hasSuccessor := func(t client.Term) bool { return !t.Alone }
	alone := len(terms) > 0 && !slices.ContainsFunc(terms, hasSuccessor)

	l.mu.Lock()
	defer l.mu.Unlock()
	wasAlone := isClosed(l.noSuccessor)
	switch {
	case alone && !wasAlone:
		close(l.noSuccessor)
	case !alone && wasAlone:
		l.noSuccessor = make(chan struct{})
	}
}

// isClosed reports whether a channel that is never sent to has been closed.
func isClosed(signal <-chan struct{}) bool {
	select {
	case <-signal:
		return true
	default:
		return false
	}
}
