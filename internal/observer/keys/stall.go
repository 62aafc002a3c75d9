package keys

import (
	"context"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
)

const (
	pulseInterval = 250 * time.Millisecond

	// minStall is the shortest pause of the process that distorts a time noticeably.
	minStall = time.Second

	// backlogTime is the time to read what has arrived during a stall.
	backlogTime = 2 * pulseInterval
)

// stallWatch notices that the process has not run, as in a frozen or starved container.
// The stores don't date their changes, so one that has waited in a socket looks new.
type stallWatch struct {
	mu             sync.Mutex
	pulse, resumed time.Time
}

func (w *stallWatch) run(ctx context.Context) {
	for ok := true; ok; ok = sleep.For(ctx, pulseInterval) {
		w.followsStall(time.Now())
	}
}

// followsStall notes that the process runs, and reports whether it has only just resumed.
func (w *stallWatch) followsStall(now time.Time) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.pulse.IsZero() && now.Sub(w.pulse) > minStall {
		w.resumed = now
	}
	w.pulse = now
	return now.Sub(w.resumed) < backlogTime
}
