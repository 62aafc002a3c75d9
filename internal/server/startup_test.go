package server_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/server"
)

// A client that has closed only its own side still gets the status, and 200 would mean that its candidate leads.
func TestAbandonedRequestDuringTheStartIsNoSuccess(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	answer := httptest.NewRecorder()
	new(server.Startup).ServeHTTP(answer, httptest.NewRequestWithContext(ctx, http.MethodGet, "/v1/groups/g/components/c/leader", nil))
	require.Equal(t, http.StatusServiceUnavailable, answer.Code)
}
