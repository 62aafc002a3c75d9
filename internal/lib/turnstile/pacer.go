package turnstile

import (
	"container/list"
	"context"
	"runtime"
	"sync"
	"time"
)

const (
	// callersPerRound leaves about half of the processors to other work.
	callersPerRound = 128

	// A round that takes slowRound shows a crowd. One that is gone within its senders' timeout is best
	// served at full speed, since sharing the processors would make it miss that. So pacing begins after that time.
	slowRound     = 500 * time.Millisecond
	senderTimeout = 5 * time.Second
)

// Pacer keeps a lasting crowd out of the queue of Go's scheduler, which has no priorities. With thousands of requests
// in that queue, each step of any other work takes seconds, even if the requests only run in order to be turned away.
//
// So callers pass in rounds, and a round ends once the goroutines that were runnable have run. The newest
// callers go first: in the order of their arrival, each would pass only when its sender has given up.
type Pacer struct {
	awaitLocks func()

	mu       sync.Mutex
	passed   int           // in this round
	waiting  list.List     // a chan struct{} for each caller
	roundEnd chan struct{} // nil unless the round is full

	crowdedSince, crowdedUntil time.Time
}

// NewPacer takes a function that waits for the locks which the callers need.
// Otherwise they would gather behind a lock that is held for long, and go on as a crowd.
func NewPacer(awaitLocks func()) *Pacer { return &Pacer{awaitLocks: awaitLocks} }

// Pass waits only in a lasting crowd. It fails if ctx ends before the caller's round.
func (p *Pacer) Pass(ctx context.Context) error {
	p.mu.Lock()
	if !p.mustWait() {
		p.count()
		p.mu.Unlock()
		return nil
	}
	called := make(chan struct{})
	place := p.waiting.PushBack(called)
	p.mu.Unlock()
	select {
	case <-called:
		return nil
	case <-ctx.Done():
		p.mu.Lock()
		defer p.mu.Unlock()
		p.waiting.Remove(place)
		return context.Cause(ctx)
	}
}

func (p *Pacer) mustWait() bool {
	return p.roundEnd != nil && time.Since(p.crowdedSince) >= senderTimeout
}

func (p *Pacer) count() {
	if p.passed++; p.passed != callersPerRound {
		return
	}
	now := time.Now()
	if !p.isPacing() && now.Sub(p.crowdedUntil) >= slowRound {
		p.crowdedSince, p.crowdedUntil = now, time.Time{}
	}
	p.roundEnd = make(chan struct{})
	go p.endRound(now)
}

func (p *Pacer) endRound(filledAt time.Time) {
	runtime.Gosched()
	p.awaitLocks()
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(filledAt) >= slowRound || p.waiting.Len() >= callersPerRound {
		p.crowdedUntil = time.Now()
	}
	close(p.roundEnd)
	for p.passed, p.roundEnd = 0, nil; p.roundEnd == nil && p.waiting.Len() > 0; p.count() {
		close(p.waiting.Remove(p.waiting.Back()).(chan struct{})) //nolint:forcetypeassert // see waiting
	}
}

// isPacing reports whether a crowd has lasted, and may still be there. Its senders come back in waves.
func (p *Pacer) isPacing() bool {
	return p.crowdedUntil.Sub(p.crowdedSince) >= senderTimeout && time.Since(p.crowdedUntil) < senderTimeout
}
