package turnstile

import (
	"container/list"
	"context"
	"runtime"
	"sync"
	"time"
)

const (
	// A crowd may be gone within its senders' timeout if it gets most of the processors, in large rounds.
	// Once it has lasted longer, small rounds leave about half of them to other work.
	largeRound, smallRound = 512, 128
	senderTimeout          = 5 * time.Second

	// slowRound shows a crowd, as does a whole round of callers that wait.
	slowRound = 500 * time.Millisecond
)

// Pacer keeps a crowd out of the queue of Go's scheduler, which has no priorities. With thousands of requests
// in that queue, each step of any other work takes seconds, even if the requests only run in order to be turned away.
//
// So callers pass in rounds, and a round ends once the goroutines that were runnable have run. In a lasting crowd
// the newest callers go first: in the order of their arrival, each would pass only when its sender has given up.
type Pacer struct {
	awaitLocks func()
	weight     int // of a caller, in requests

	mu       sync.Mutex
	passed   int           // in this round
	waiting  list.List     // a chan struct{} for each caller
	roundEnd chan struct{} // nil unless the round is full

	crowdedSince, crowdedUntil time.Time
}

// NewPacer takes a function that waits for the locks which the callers need.
// Otherwise they would gather behind a lock that is held for long, and go on as a crowd.
func NewPacer(awaitLocks func()) *Pacer { return &Pacer{awaitLocks: awaitLocks, weight: 1} }

// Pass waits if the round is full. It fails if ctx ends before the caller's round.
func (p *Pacer) Pass(ctx context.Context) error {
	p.mu.Lock()
	if p.roundEnd == nil {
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

func (p *Pacer) roundSize() int {
	if p.hasLasted() {
		return smallRound / p.weight
	}
	return largeRound / p.weight
}

func (p *Pacer) count() {
	if p.passed++; p.passed < p.roundSize() {
		return
	}
	now := time.Now()
	if !p.hasLasted() && now.Sub(p.crowdedUntil) >= slowRound {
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
	if time.Since(filledAt) >= slowRound || p.waiting.Len() >= p.roundSize() {
		p.crowdedUntil = time.Now()
	}
	close(p.roundEnd)
	for p.passed, p.roundEnd = 0, nil; p.roundEnd == nil && p.waiting.Len() > 0; p.count() {
		next := p.waiting.Front()
		if p.hasLasted() {
			next = p.waiting.Back()
		}
		close(p.waiting.Remove(next).(chan struct{})) //nolint:forcetypeassert // see waiting
	}
}

// hasLasted reports whether a crowd has lasted, and may still be there. Its senders come back in waves.
func (p *Pacer) hasLasted() bool {
	return p.crowdedUntil.Sub(p.crowdedSince) >= senderTimeout && time.Since(p.crowdedUntil) < senderTimeout
}
