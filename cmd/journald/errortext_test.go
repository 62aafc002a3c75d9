package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
)

// publishAgainst publishes to a server that times out with these members in its
// problem, and returns the exit code and the standard error.
func publishAgainst(t *testing.T, members string) (int, string) {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(http.StatusGatewayTimeout)
		fmt.Fprintf(w, `{"type": "urn:journald:problem:timeout", "status": 504, %s}`, members)
	}))
	defer server.Close()
	r := call(t.Context(), "", nil, "--server", server.URL, "publish", "grant", "demo/web", "candidate=a", "session=1")
	return r.code, r.err
}

func TestBadVerdictDoesNotHideATimeout(t *testing.T) {
	code, printed := publishAgainst(t, `"detail": "cm is behind", "events": [{"sequence": 1, "id": "1", "verdict": "stale"}]`)
	require.Contains(t, printed, "cm is behind")
	require.Equal(t, cli.ExitConflict, code)
}

func TestErrorsHaveNoEscapeSequences(t *testing.T) {
	_, printed := publishAgainst(t, `"detail": "a\u001b[2Jb"`)
	require.Contains(t, printed, "a?[2Jb")
}
