package quota

import (
	"context"
	"errors"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api"
)

// A request that can't get a place in time is refused while it can still be
// answered.
func TestWaitingEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		_, err := New("reads", 0, 0).Await(t.Context())
		requireStatus(t, http.StatusServiceUnavailable, err)
		require.Less(t, time.Since(began), 15*time.Second)
	})
}

func contextOf(t *testing.T, name string) context.Context {
	return access.WithIdentity(t.Context(), &access.Identity{Name: name})
}

func requireStatus(t *testing.T, status int, err error) {
	t.Helper()
	p, ok := errors.AsType[*api.Error](err)
	require.True(t, ok, err)
	require.Equal(t, status, p.Status, p.Detail)
}

// Neither the work of one identity nor its queue keeps another one waiting.
func TestQuotaIsSharedByIdentity(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := New("pages", 2, 1)
		a, b, c := contextOf(t, "a"), contextOf(t, "b"), contextOf(t, "c")
		releaseA, err := q.Await(a)
		require.NoError(t, err)
		wait := func(ctx context.Context) <-chan error {
			result := make(chan error, 1)
			go func() { _, err := q.Await(ctx); result <- err }()
			synctest.Wait()
			return result
		}
		secondA, thirdA := wait(a), wait(a)

		releaseB, err := q.Take(b, 1)
		require.NoError(t, err)
		_, err = q.Take(c, 1)
		requireStatus(t, http.StatusServiceUnavailable, err)
		firstC := wait(c)
		releaseB()
		require.NoError(t, <-firstC)

		releaseA()
		require.NoError(t, <-secondA)
		requireStatus(t, http.StatusTooManyRequests, <-thirdA)
		require.Empty(t, q.waiting)
	})
}

func TestAllStreamsOfOneIdentityLeaveRoom(t *testing.T) {
	q := ForStreams("streams", 3, 3)
	for _, ctx := range []context.Context{contextOf(t, "a"), contextOf(t, "b")} {
		_, err := q.Take(ctx, 3)
		require.NoError(t, err)
		_, err = q.Take(ctx, 1)
		requireStatus(t, http.StatusServiceUnavailable, err)
	}
}
