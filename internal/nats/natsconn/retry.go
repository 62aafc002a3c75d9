package natsconn

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
)

// firstTimeout is the timeout of the first attempt in Retry.
const firstTimeout = time.Second

// Retry repeats a request until it succeeds, fails permanently, or ctx ends,
// and returns the error of the last attempt. The request must be idempotent.
//
// A server that is starting or electing a leader may drop a request, which
// looks the same as a slow answer. So the timeout starts short, and doubles
// after each attempt that runs into it. After a temporary error (see
// [IsTemporary]) Retry pauses briefly, and keeps the timeout.
func Retry(ctx context.Context, request func(context.Context) error) error {
	timeout := firstTimeout
	for {
		attemptCtx, cancel := context.WithTimeout(ctx, timeout)
		err := request(attemptCtx)
		if deadline, _ := attemptCtx.Deadline(); !time.Now().Before(deadline) {
			<-attemptCtx.Done() // a read with the same deadline may have expired first
		}
		timedOut := attemptCtx.Err() != nil // err need not wrap DeadlineExceeded
		cancel()

		switch {
		case err == nil || ctx.Err() != nil:
			return err
		case timedOut:
			timeout *= 2
		case IsTemporary(err):
			if !sleep.For(ctx, pollInterval) {
				return err
			}
		default:
			return err
		}
	}
}
