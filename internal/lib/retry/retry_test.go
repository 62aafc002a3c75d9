package retry_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/retry"
)

func TestBackoffDoublesTheWaitUpToItsMaximum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var announced, waited []time.Duration
		last := time.Now()
		for wait := range retry.Backoff(t.Context(), 100*time.Millisecond, time.Second) {
			waited = append(waited, time.Since(last))
			if last = time.Now(); len(waited) == 7 {
				break
			}
			announced = append(announced, wait)
		}
		require.Equal(t, []time.Duration{
			100 * time.Millisecond, 200 * time.Millisecond, 400 * time.Millisecond, 800 * time.Millisecond,
			time.Second, time.Second,
		}, announced)
		require.Equal(t, append([]time.Duration{0}, announced...), waited)
	})
}

func TestBackoffEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		start, attempts := time.Now(), 0
		for range retry.Backoff(ctx, time.Second, time.Minute) {
			attempts++
		}
		require.Equal(t, 4, attempts, "after 0, 1, 3 and 7 seconds")
		require.Equal(t, 10*time.Second, time.Since(start))
	})
}

func TestBackoffMakesTheFirstAttemptAfterTheEndOfItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	attempts := 0
	for range retry.Backoff(ctx, time.Hour, time.Hour) {
		attempts++
	}
	require.Equal(t, 1, attempts)
}
