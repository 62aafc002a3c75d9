// Package sleep waits for a time, or until a context ends.
package sleep

import (
	"context"
	"time"
)

// For waits for d. It returns false if ctx ends first.
func For(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// Aligned shortens a wait, so that it ends when the clock shows a multiple of step. Waits
// that would end within one step then share a wake-up, which often costs more than their work.
func Aligned(d, step time.Duration) time.Duration {
	end := time.Now().Add(d)
	return d - end.Sub(end.Truncate(step))
}

// Alarm returns a channel that receives when a clock that now shows now reaches at. If at is zero, it never does.
func Alarm(now, at time.Time) <-chan time.Time {
	if at.IsZero() {
		return nil
	}
	return time.After(at.Sub(now))
}
