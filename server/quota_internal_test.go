package server

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/journal"
)

// A request that can't get a slot in time is refused while it can still be
// answered.
func TestSlotTimeout(t *testing.T) {
	for name, ask := range map[string]func(context.Context, *Server) error{
		"a page": func(ctx context.Context, s *Server) error {
			return s.getEvents(httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodGet, "/v1/events", http.NoBody))
		},
		"single records": func(ctx context.Context, s *Server) error {
			_, err := s.readRecordsBySequence(ctx, []uint64{1})
			return err
		},
		"the past": func(ctx context.Context, s *Server) error { _, err := s.historicViews.borrow(ctx, 1); return err },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				full := newQuota("reads", 0, 0)
				began := time.Now()
				err := ask(t.Context(), &Server{recordPages: full, recordReads: full, historicViews: &historicViews{replays: full}, now: time.Now})
				r, ok := errors.AsType[*problemError](err)
				require.True(t, ok)
				require.Equal(t, http.StatusServiceUnavailable, r.Status)
				require.Positive(t, r.retryAfter)
				require.Less(t, time.Since(began), writeTimeout/2)
			})
		})
	}
}

func contextOf(t *testing.T, name string) context.Context {
	return access.WithIdentity(t.Context(), &access.Identity{Name: name})
}

func requireStatus(t *testing.T, status int, err error) {
	t.Helper()
	p, ok := errors.AsType[*problemError](err)
	require.True(t, ok, err)
	require.Equal(t, status, p.Status, p.Detail)
}

// Neither the work of one identity nor its queue keeps another one waiting.
func TestQuotaIsSharedByIdentity(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newQuota("pages", 2, 1)
		a, b, c := contextOf(t, "a"), contextOf(t, "b"), contextOf(t, "c")
		releaseA, err := q.await(a)
		require.NoError(t, err)
		wait := func(ctx context.Context) <-chan error {
			result := make(chan error, 1)
			go func() { _, err := q.await(ctx); result <- err }()
			synctest.Wait()
			return result
		}
		secondA, thirdA := wait(a), wait(a)

		releaseB, err := q.take(b, 1)
		require.NoError(t, err)
		_, err = q.take(c, 1)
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
	q := newStreamQuota("streams", 3, 3)
	for _, ctx := range []context.Context{contextOf(t, "a"), contextOf(t, "b")} {
		_, err := q.take(ctx, 3)
		require.NoError(t, err)
		_, err = q.take(ctx, 1)
		requireStatus(t, http.StatusServiceUnavailable, err)
	}
}

// endlessLog has any number of records of 1 MiB.
type endlessLog struct{ Log }

func (endlessLog) Follow(_ context.Context, _ uint64, fn func([]journal.Record) error) (err error) {
	for batch := []journal.Record{{Raw: make([]byte, 1<<20)}}; err == nil; {
		err = fn(batch)
	}
	return err
}

func TestReadsKeepThePaceOfTheirIdentity(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		control := &access.Control{Limits: access.Limits{{To: []string{"a"}, ReadBytes: 2 << 20}}}
		paced := &pacedJournal{Log: endlessLog{}, server: &Server{opts: Options{Access: func() *access.Control { return control }}}}
		for name, want := range map[string]time.Duration{"a": 4 * time.Second, "b": 0} {
			began, count := time.Now(), 0
			require.ErrorIs(t, paced.Follow(contextOf(t, name), 1, func([]journal.Record) error {
				if count++; count == 10 {
					return errStopReading
				}
				return nil
			}), errStopReading)
			require.Equal(t, want, time.Since(began), name)
		}
	})
}
