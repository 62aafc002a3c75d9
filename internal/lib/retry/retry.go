// Package retry paces repeated attempts with an exponential backoff.
package retry

import (
	"context"
	"iter"
	"time"

	"github.com/cenkalti/backoff/v5"

	"github.com/leadership-journal/journald/internal/lib/sleep"
)

// Backoff paces a loop of attempts. The body makes one attempt and returns, or
// breaks, when it has succeeded. Otherwise the loop waits and goes on:
//
//	for wait := range retry.Backoff(ctx, 100*time.Millisecond, 5*time.Second) {
//		err := attempt(ctx)
//		if err == nil || ctx.Err() != nil {
//			return err
//		}
//		logger.Warn("the attempt failed", "error", err, "retryIn", wait)
//	}
//	return context.Cause(ctx)
//
// The body receives the wait that follows it, for its log message. The first
// wait is minWait; each further one is twice as long, up to maxWait. There is
// no jitter.
//
// The loop ends when ctx ends during a wait. The first attempt is made in any
// case, so that its error can be returned.
func Backoff(ctx context.Context, minWait, maxWait time.Duration) iter.Seq[time.Duration] {
	return func(attempt func(time.Duration) bool) {
		waits := backoff.ExponentialBackOff{
			InitialInterval: minWait,
			Multiplier:      2,
			MaxInterval:     maxWait,
		}
		for {
			wait := waits.NextBackOff()
			if !attempt(wait) || !sleep.For(ctx, wait) {
				return
			}
		}
	}
}
