package election

import (
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"
)

// Term tells whether the leader may work:
//
//	standby -> held -> released, and like a standby again
//	           |  ^
//	           v  |
//	          paused -> lost
//
// Without a pause, a term that is not renewed in time is lost at once.
type Term struct {
	pause time.Duration
	token atomic.Uint64
	lost  chan struct{}

	mu      sync.Mutex
	until   time.Time // zero in a standby
	timer   *time.Timer
	changed chan struct{} // closed and replaced when until changes
	err     error
	aborts  map[*func()]bool // called when the term is no longer held

	connections []net.Conn // closed then
}

func newTerm(pause time.Duration) *Term {
	return &Term{pause: pause, lost: make(chan struct{}), changed: make(chan struct{}), aborts: map[*func()]bool{}}
}

// Token returns the fencing token, or 0 before the term.
func (t *Term) Token() uint64 { return t.token.Load() }

// Lost is closed when Err has a result.
func (t *Term) Lost() <-chan struct{} { return t.lost }

// Err returns why the term is lost, or nil.
func (t *Term) Err() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.err
}

// IsHeld reads the clock, so it is right after a freeze, before any timer fires.
func (t *Term) IsHeld() bool { return t.remaining() > 0 }

func (t *Term) remaining() time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.err != nil {
		return 0
	}
	return max(0, time.Until(t.until))
}

// AwaitHeld waits until the term is held.
func (t *Term) AwaitHeld(ctx context.Context) error {
	return t.await(ctx, func() bool { return time.Now().Before(t.until) })
}

// await waits for a condition, which it calls with t.mu held.
func (t *Term) await(ctx context.Context, holds func() bool) error {
	for {
		t.mu.Lock()
		err, changed, isOver := t.err, t.changed, t.err != nil || holds()
		t.mu.Unlock()
		if isOver {
			return err
		}
		select {
		case <-changed:
		case <-t.lost:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

func (t *Term) end() { t.extend(time.Time{}) }

func (t *Term) extend(until time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.timer != nil {
		t.timer.Stop()
	}
	if t.until = until; !until.IsZero() {
		t.timer = time.AfterFunc(time.Until(until), t.expire)
	}
	close(t.changed)
	t.changed = make(chan struct{})
}

// expire runs at the end of the term's validity, and at the end of its pause.
func (t *Term) expire() {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch overdue := time.Since(t.until); {
	case t.until.IsZero() || overdue < 0: // a renewal was faster
	case overdue < t.pause:
		t.abortLocked()
		t.timer.Reset(t.pause - overdue)
	default:
		t.loseLocked(fmt.Errorf("%w: the Lease was not renewed in time", ErrLost))
	}
}

func (t *Term) lose(err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.loseLocked(err)
}

func (t *Term) loseLocked(err error) {
	if t.err == nil {
		t.err = err
		t.abortLocked()
		close(t.lost)
	}
}

func (t *Term) abortLocked() {
	for abort := range t.aborts {
		(*abort)()
	}
	clear(t.aborts)
	for _, c := range t.connections {
		_ = c.Close() // it may be closed already
	}
	t.connections = nil
}

func (t *Term) forget(abort *func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.aborts, abort)
}
