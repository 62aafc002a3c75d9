package client

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
)

var errClosed = errors.New("the client is closed; open another one")

// closeTimeout is the maximum time that Close waits for running calls.
const closeTimeout = 5 * time.Second

// callTracker lets a client's Close interrupt the calls in flight and wait for
// them. Each call runs under its caller's context, which Close can't cancel, so
// the call begins by deriving a second context with startCall. It is safe for
// concurrent use.
type callTracker struct {
	ctx    context.Context // ends when the client is closed
	cancel context.CancelCauseFunc

	// mu protects closed. No call is added to active once closed is set, so
	// active.Add never races with active.Wait.
	mu     sync.Mutex
	closed bool
	active sync.WaitGroup
}

// newCallTracker returns a tracker that keeps the values of ctx but ignores its
// cancellation, since a client outlives the context passed to [Open].
func newCallTracker(ctx context.Context) *callTracker {
	t := &callTracker{}
	t.ctx, t.cancel = context.WithCancelCause(context.WithoutCancel(ctx))
	return t
}

// startCall registers a call. The returned context callCtx also ends when the
// client is closed. The caller must call done when the call returns.
func (t *callTracker) startCall(
	ctx context.Context,
) (callCtx context.Context, done func(), err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.closed {
		return nil, nil, errClosed
	}
	t.active.Add(1)

	callCtx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(t.ctx, func() { cancel(context.Cause(t.ctx)) })
	done = func() {
		stop()
		cancel(nil)
		t.active.Done()
	}
	return callCtx, done, nil
}

// closeCalls rejects new calls, cancels the running ones, and waits for them to
// return. It gives up after closeTimeout, because Follow may be blocked in a
// callback of the application.
func (t *callTracker) closeCalls() error {
	t.mu.Lock()
	t.closed = true
	t.mu.Unlock()
	t.cancel(errClosed)

	returned := make(chan struct{})
	go func() {
		t.active.Wait()
		close(returned)
	}()

	timer := time.NewTimer(closeTimeout)
	defer timer.Stop()
	select {
	case <-returned:
		return nil
	case <-timer.C:
		return fmt.Errorf("close the client: its calls did not return within %s; "+
			"does the function that Follow calls hang?", closeTimeout)
	}
}

// backoff sleeps before a retry, or until ctx ends. The delay doubles with each
// consecutive failure, up to a maximum. A random part of up to half is left
// out, so that clients that failed together do not retry together.
func backoff(ctx context.Context, failures int) {
	const (
		baseWait     = 50 * time.Millisecond
		maxWait      = 2 * time.Second
		maxDoublings = 10 // keeps the shift from overflowing
	)
	wait := min(baseWait<<min(failures, maxDoublings), maxWait)
	jitter := rand.N(wait / 2) //nolint:gosec // not a secret
	sleep.For(ctx, wait/2+jitter)
}

// failureLevel returns the log level of a failed attempt. Only the first one in
// a row is logged as a warning.
func failureLevel(failures int) slog.Level {
	if failures > 1 {
		return slog.LevelDebug
	}
	return slog.LevelWarn
}
