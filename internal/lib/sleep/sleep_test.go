package sleep_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/sleep"
)

func TestForEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start := time.Now()
		require.True(t, sleep.For(t.Context(), time.Minute))
		require.Equal(t, time.Minute, time.Since(start))

		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		start = time.Now()
		require.False(t, sleep.For(ctx, time.Minute))
		require.Equal(t, time.Second, time.Since(start))
	})
}

func TestAlignedWaitsEndTogetherAndNeverLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		end := time.Now().Add(3 * time.Second)
		for range 10 {
			require.Equal(t, time.Until(end), sleep.Aligned(3*time.Second, time.Second))
			sleep.For(t.Context(), 100*time.Millisecond)
		}
		require.Equal(t, 3*time.Second, sleep.Aligned(3*time.Second, time.Second))
	})
}
