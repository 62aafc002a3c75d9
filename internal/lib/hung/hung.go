// Package hung ends a request to a server that takes connections and answers nothing.
//
// A short timeout would also fail the requests that are only slow, as during an election.
// So an overdue request ends only if its server fails a probe that another one answers.
package hung

import (
	"context"
	"errors"
	"time"
)

const (
	// OverdueAfter is the silence after which a server is probed.
	OverdueAfter = time.Second
	probeTimeout = 1500 * time.Millisecond
)

// ErrHung is the cause of a context that [Servers.Guard] has ended.
var ErrHung = errors.New("this journald does not answer, while another one does")

// Servers is a list of servers that can replace each other.
type Servers struct {
	Count  int
	Probe  func(ctx context.Context, index int) bool // reports whether a server answers at all
	Prefer func(index int)                           // is given one that answers, before a context ends
}

// Guard returns a context that ends if a server hangs, a timer, and a function that ends the
// guard. The first probe is made when the timer fires, so data from the server should reset it.
func (s Servers) Guard(parent context.Context, index int) (context.Context, *time.Timer, func()) {
	ctx, cancel := context.WithCancelCause(parent)
	overdue := time.NewTimer(OverdueAfter)
	if s.Count > 1 {
		go func() {
			for {
				select {
				case <-ctx.Done():
					return
				case <-overdue.C:
				}
				if overdue.Reset(OverdueAfter); s.leaves(ctx, index) {
					cancel(ErrHung)
					return
				}
			}
		}()
	}
	return ctx, overdue, func() { cancel(nil) }
}

// leaves reports whether a server hangs, and then prefers one that answers.
func (s Servers) leaves(ctx context.Context, index int) bool {
	probes, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	others := make(chan int, s.Count)
	for i := range s.Count {
		if i == index {
			continue
		}
		// A server that is only slow has answered by then, and the others are spared.
		timer := time.AfterFunc(probeTimeout/3, func() {
			if s.Probe(probes, i) {
				others <- i
			}
		})
		context.AfterFunc(probes, func() { timer.Stop() })
	}
	if s.Probe(probes, index) || ctx.Err() != nil || len(others) == 0 {
		return false
	}
	s.Prefer(<-others)
	return true
}
