package server_test

import (
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/access"
)

func joinFor(candidate string, components ...string) string {
	return fmt.Sprintf(`{"kind":"join","group":"shop","candidate":%q,"incarnation":"1","components":[%s]}`,
		candidate, `"`+strings.Join(components, `","`)+`"`)
}

// openWatch opens a stream of records until the test ends.
func (h *harness) openWatch(token, query string) io.ReadCloser {
	request, err := http.NewRequestWithContext(h.tb.Context(), http.MethodGet, h.url+"/v1/watch"+query, http.NoBody)
	require.NoError(h.tb, err)
	request.Header.Set("Authorization", "Bearer "+token)
	response, err := http.DefaultClient.Do(request)
	require.NoError(h.tb, err)
	require.Equal(h.tb, http.StatusOK, response.StatusCode)
	return response.Body
}

func TestLimitsByIdentity(t *testing.T) {
	t.Parallel()
	m := startTeam(t, options{},
		access.Limit{To: []string{"token:web-*"}, Events: 1},
		access.Limit{To: []string{"token:root"}, NewComponents: 1},
		access.Limit{To: []string{"*"}, Watchers: 1})
	const events = "POST /v1/events"
	limited := func(a answer, want string) {
		t.Helper()
		require.Equal(t, http.StatusTooManyRequests, a.status, a.body)
		require.Contains(t, a.body, want)
		require.Regexp(t, `^[1-9]\d+$`, a.header.Get("Retry-After"))
	}
	m.expect(201, "web-1", events, strings.Repeat(joinFor("web-1", "web")+"\n", 100))
	limited(m.as("web-1", events, joinFor("web-1", "web")), "token:web-1 has reached its limit of 1 events a second")
	m.expect(201, "web-2", events+"?wait=applied&timeout=5m", joinFor("web-2", "web"))

	var many []string
	for i := range 500 {
		many = append(many, "c"+strconv.Itoa(i))
	}
	m.expect(201, "root", events, joinFor("x", many...))
	limited(m.as("root", events, joinFor("y", "another")), "new components")
	m.expect(201, "root", events, joinFor("y", "web"))

	stream := m.openWatch(m.tokens["alice"], "")
	require.Equal(t, http.StatusTooManyRequests, m.status("GET", "/v1/watch", m.tokens["alice"]))
	require.Equal(t, http.StatusOK, m.status("GET", "/v1/watch", m.tokens["viewer"]))
	require.NoError(t, stream.Close())
	m.until("a stream is admitted", func() bool { return m.status("GET", "/v1/watch", m.tokens["alice"]) == http.StatusOK })
}

func TestLimitOfRequests(t *testing.T) {
	t.Parallel()
	m := startTeam(t, options{}, access.Limit{To: []string{"*"}, Requests: 1})
	m.until("the rate limit is reached", func() bool { return m.as("web-1", "GET /v1/groups", "").status == http.StatusTooManyRequests })
	m.expect(200, "web-1", "PUT /v1/groups/shop/candidates/web-1/alive", heartbeat("1", 0))
	m.expect(200, "web-2", "GET /v1/groups", "")
}
