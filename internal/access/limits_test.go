package access_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/access"
)

func TestLimiter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l access.Limiter
		noisy, quiet := &access.Identity{Name: "token:noisy"}, &access.Identity{Name: "token:quiet"}
		events := func(n int) access.Demand { return access.Demand{Resource: "events", Amount: n, PerSecond: 10} }
		component := access.Demand{Resource: "new components", Amount: 1, PerSecond: 1}

		require.NoError(t, l.Take(noisy, events(35)), "a full bucket admits a large batch")
		require.Equal(t, &access.LimitError{Identity: "token:noisy", Limit: "10 events a second", RetryAfter: 3 * time.Second},
			l.Take(noisy, component, events(5)))
		require.NoError(t, l.Take(noisy, component), "the refused request took nothing")
		require.NoError(t, l.Take(quiet, events(10)))
		<-time.After(3 * time.Second)
		require.NoError(t, l.Take(noisy, events(5)))
		require.Error(t, l.Take(noisy, events(1)))
	})
}
