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
				full := make(chan struct{}, 1)
				full <- struct{}{}
				began := time.Now()
				err := ask(t.Context(), &Server{recordPageSemaphore: full, recordReadSemaphore: full, historicViews: &historicViews{replaySemaphore: full}, now: time.Now})
				r, ok := errors.AsType[*problemError](err)
				require.True(t, ok)
				require.Equal(t, http.StatusServiceUnavailable, r.Status)
				require.Positive(t, r.retryAfter)
				require.Less(t, time.Since(began), writeTimeout/2)
			})
		})
	}
}

func TestReleasedSlotIsReused(t *testing.T) {
	places := make(chan struct{}, 1)
	leave, err := acquireRequestSlot(t.Context(), places)
	require.NoError(t, err)
	next := make(chan error)
	go func() {
		_, err := acquireRequestSlot(t.Context(), places)
		next <- err
	}()
	leave()
	require.NoError(t, <-next)
}
