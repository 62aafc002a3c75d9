// Package turnstile admits only as much work at once as a server can finish.
//
// Thousands of requests that run at once starve the goroutines which they wait for. They then time out and
// come again, so that the server works harder and finishes less. Requests that wait their turn cost nothing.
package turnstile

import (
	"context"
	"math/rand/v2"
	"sync"
	"time"
)

// firstPace is assumed until there has been a queue.
const firstPace = time.Millisecond

// Turnstile lets a number of callers in at once, in the order of their arrival.
type Turnstile struct {
	inside chan struct{}

	mu          sync.Mutex
	waiting     int
	pace        time.Duration // the mean time between two callers that leave, while others wait
	left        int           // callers since countedFrom
	countedFrom time.Time
	bookedUntil time.Time // the last time that ComeBackIn has given out
}

// New returns a turnstile with room for a number of callers.
func New(room int) *Turnstile { return &Turnstile{inside: make(chan struct{}, room), pace: firstPace} }

// Enter waits for the caller's turn, at most for patience, and reports whether it has come. If so, the caller must Leave.
func (t *Turnstile) Enter(ctx context.Context, patience time.Duration) bool {
	select {
	case t.inside <- struct{}{}: // a channel hands free room to those that wait, so this overtakes nobody
		return true
	default:
	}
	t.count(1)
	defer t.count(-1)
	select {
	case t.inside <- struct{}{}:
		return true
	case <-time.After(patience):
	case <-ctx.Done():
	}
	return false
}

// EnterSoon is like Enter, but gives up at once if the queue is too long for patience, with a margin for a slower pace.
func (t *Turnstile) EnterSoon(ctx context.Context, patience time.Duration) bool {
	t.mu.Lock()
	expected := time.Duration(t.waiting) * t.pace
	t.mu.Unlock()
	return expected <= patience*3/4 && t.Enter(ctx, patience)
}

func (t *Turnstile) count(change int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.waiting == 0 {
		t.left, t.countedFrom = 0, time.Now()
	}
	t.waiting += change
}

// Leave makes room for the next caller.
func (t *Turnstile) Leave() {
	t.mu.Lock()
	if t.left++; t.waiting > 0 && t.left >= cap(t.inside) { // callers leave in bunches, so the mean is over a full room of them
		t.pace = (t.pace + time.Since(t.countedFrom)/time.Duration(t.left)) / 2
		t.left, t.countedFrom = 0, time.Now()
	}
	t.mu.Unlock()
	<-t.inside
}

// ComeBackIn returns a time, up to latest, for a caller that has not got in. The times follow each other
// at the pace of the queue, beginning when half of it has been served, so that the callers don't return as a crowd.
func (t *Turnstile) ComeBackIn(latest time.Duration) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	// The crowd's own arrival slows the queue, and nobody can call a caller earlier. So a slow pace is booked faster, but
	// not so fast that turning the callers away again would keep the queue slow.
	step := max(min(t.pace, firstPace), t.pace/4)
	wait := max(time.Until(t.bookedUntil), time.Duration(t.waiting)*t.pace/2) + step
	if wait > latest {
		return latest - rand.N(latest/2+1) //nolint:gosec // not a secret
	}
	t.bookedUntil = time.Now().Add(wait)
	return wait
}
