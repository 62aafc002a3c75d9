package natsconn

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Callers retry after a timeout, and give up after a cancellation.
func TestAttemptEndsDerivedContextsAlike(t *testing.T) {
	for isElection, want := range map[bool]error{true: context.DeadlineExceeded, false: context.Canceled} {
		var attempts Attempts
		attempts.beginReign()
		attempt, cancel := attempts.Begin(t.Context(), time.Hour)
		t.Cleanup(cancel)
		derived, stop := context.WithTimeout(attempt, time.Minute)
		t.Cleanup(stop)

		if isElection {
			attempts.end()
		} else {
			cancel()
		}
		for _, ctx := range []context.Context{attempt, derived} {
			<-ctx.Done()
			require.ErrorIs(t, ctx.Err(), want)
			require.ErrorIs(t, context.Cause(ctx), want)
		}
	}
}
