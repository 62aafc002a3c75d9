package docs_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv"
	"github.com/leadership-journal/journald/test/testenv/wait"
)

func TestNotifications(t *testing.T) {
	var chat testenv.LogBuffer
	slack := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/services/T0/B0/SECRET" {
			http.Error(w, "no "+r.URL.Path, http.StatusNotFound)
			return
		}
		_, _ = io.Copy(&chat, r.Body) // the test misses the text
	}))
	t.Cleanup(slack.Close)

	s := newShell(t)
	s.Replace = []string{"https://hooks.slack.com", slack.URL}
	s.Follow(page(t, "operations/monitoring", "Add a receiver"))
	require.Contains(t, chat.String(), "This is a test of the receiver ops")
	s.Await("journald status", "ops slack ok")
	s.Run("journald publish grant demo/web candidate=web-1 session=S1")
	s.Run("journald publish confirm demo/web candidate=web-1 session=S1 address=http://web-1:8080")
	wait.Until(t, "the chat has the leader", func() bool { return chat.Contains("demo/web: web-1 has led") }, &chat)

	s.Write("slack.url", slack.URL+"/OTHER")
	s.Run("journald publish grant demo/web candidate=web-2 session=S2")
	s.Run("journald publish confirm demo/web candidate=web-2 session=S2 address=http://web-2:8080")
	s.Await("journald status", "ops slack failing since …: it answered 404 Not Found")
	s.Await("journald check || true", "…1 of 1 receivers failing…")
	require.Equal(t, "journald: notify ops: it answered 404 Not Found\nexit 3\n",
		s.Run("journald notify test ops --config journald.yaml 2>&1 || echo exit $?"))
	require.Contains(t, s.Run("journald notify test opps --config journald.yaml 2>&1 || echo exit $?"), "exit 2")
}
