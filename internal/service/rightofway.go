package service

import (
	"context"
	"runtime"
	"sync"
	"time"
)

// rightOfWay knows whether events or renewals are under way, so that long reads can leave them the processors.
// An event passes a dozen goroutines, and each would otherwise wait for the time slice of a read to end.
type rightOfWay struct {
	mu       sync.Mutex
	underWay int
	cleared  chan struct{} // closed when none is under way any more; nil if no read waits
}

// take makes long reads wait until release is called.
func (w *rightOfWay) take() (release func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.underWay++
	return w.release
}

func (w *rightOfWay) release() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.underWay--; w.underWay == 0 && w.cleared != nil {
		close(w.cleared)
		w.cleared = nil
	}
}

// whenClear returns a channel that is closed when nothing is under way, or nil if that is so now.
func (w *rightOfWay) whenClear() <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.underWay > 0 && w.cleared == nil {
		w.cleared = make(chan struct{})
	}
	return w.cleared
}

const (
	// giveWayEvery is the number of bytes that a read takes between two looks at the right of way.
	giveWayEvery = 16 << 10
	// maxGivingWay is the longest that it waits at once.
	maxGivingWay = 100 * time.Millisecond
)

// courtesy lets one read give way. It waits at most as long as it has worked, so that
// it keeps half of its speed on a server that always has an event under way.
type courtesy struct {
	way         *rightOfWay
	bytes       int // since the last look
	workedSince time.Time
	mayWait     time.Duration
}

func (c *courtesy) giveWay(ctx context.Context, bytes int) {
	if c.bytes += bytes; c.bytes < giveWayEvery {
		return
	}
	c.bytes = 0
	runtime.Gosched() // an event takes the right of way only once its handler runs
	cleared := c.way.whenClear()
	if cleared == nil {
		return
	}
	began := time.Now()
	c.mayWait = min(c.mayWait+began.Sub(c.workedSince), maxGivingWay)
	timer := time.NewTimer(c.mayWait)
	defer timer.Stop()
	select {
	case <-cleared:
	case <-timer.C:
	case <-ctx.Done():
	}
	c.workedSince = time.Now()
	c.mayWait -= c.workedSince.Sub(began)
}
