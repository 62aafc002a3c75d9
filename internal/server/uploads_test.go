package server_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/lib/network"
)

// announce sends the headers of an upload, and never its body. It returns 100 if
// the server has begun to read the body.
func (m *team) announce(name string, size int) (status int, conn net.Conn) {
	m.tb.Helper()
	conn, err := network.Via(&net.Dialer{}).Dial("tcp", strings.TrimPrefix(m.url, "http://"))
	require.NoError(m.tb, err)
	m.tb.Cleanup(func() { _ = conn.Close() })
	_, err = fmt.Fprintf(conn, "POST /v1/events HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer %s\r\n"+
		"Expect: 100-continue\r\nContent-Length: %d\r\n\r\n", m.tokens[name], size)
	require.NoError(m.tb, err)
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	require.NoError(m.tb, err)
	require.NoError(m.tb, response.Body.Close())
	return response.StatusCode, conn
}

func (m *team) expectAnnounced(want int, name string, size int) net.Conn {
	m.tb.Helper()
	status, conn := m.announce(name, size)
	require.Equal(m.tb, want, status, "%d bytes of %s", size, name)
	return conn
}

// postChunked sends a body without its length.
func (m *team) postChunked(name, body string) int {
	m.tb.Helper()
	request, err := http.NewRequestWithContext(m.tb.Context(), http.MethodPost, m.url+"/v1/events", io.MultiReader(strings.NewReader(body)))
	require.NoError(m.tb, err)
	request.Header.Set("Authorization", "Bearer "+m.tokens[name])
	answer := httptest.NewRecorder()
	request.ContentLength = -1
	m.handler.ServeHTTP(answer, request)
	return answer.Code
}

func TestRightsAreCheckedBeforeTheBody(t *testing.T) {
	t.Parallel()
	control, tokens := newControl(t,
		access.Rule{Role: "observer", To: []string{"token:viewer"}}, access.Rule{Role: "admin", To: []string{"token:nobody"}})
	control.Rules = control.Rules[:1]
	m := &team{start(t, options{access: control}), tokens}
	m.expectAnnounced(403, "nobody", 100)
	m.expectAnnounced(403, "nobody", 16<<20)
	m.expectAnnounced(403, "viewer", 16<<20)
	require.Equal(t, 403, m.postChunked("viewer", "not JSON"))
}

func TestUploadsInProgress(t *testing.T) {
	t.Parallel()
	m := startTeam(t, options{})
	padded := joinFor("web-1", "web") + strings.Repeat(" ", 100<<10)
	m.expectAnnounced(413, "web-1", 16<<20+1)
	first := m.expectAnnounced(100, "web-1", 16<<20)
	m.expectAnnounced(429, "web-1", len(padded))
	require.Equal(t, 429, m.postChunked("web-1", padded))

	for _, name := range []string{"web-2", "alice", "bob"} {
		m.expectAnnounced(100, name, 16<<20)
	}
	m.expectAnnounced(503, "root", len(padded))
	m.expect(201, "web-1", "POST /v1/events", joinFor("web-1", "web"))

	require.NoError(t, first.Close())
	m.until("the upload is accepted", func() bool { return m.postChunked("web-1", padded) == 201 })
	m.expectAnnounced(100, "web-1", 16<<20)
}

func TestLimitOfBytes(t *testing.T) {
	t.Parallel()
	m := startTeam(t, options{}, access.Limit{To: []string{"*"}, Bytes: 100})
	for name, post := range map[string]func(body string) int{
		"web-1": func(body string) int { return m.postChunked("web-1", body) },
		"web-2": func(body string) int { return m.as("web-2", "POST /v1/events", body).status },
	} {
		join := joinFor(name, "web")
		require.Equal(t, 201, post(join+strings.Repeat(" ", 100<<10)), name)
		require.Equal(t, 429, post(join), name)
	}
	m.expectAnnounced(413, "root", 1<<20+1)
	require.Equal(t, 413, m.postChunked("root", strings.Repeat(" ", 1<<20+1)))
	m.expect(200, "web-1", "PUT /v1/groups/shop/candidates/web-1/alive", heartbeat("1", 0))
}

// Older agents and other clients send the output of their checks as it is.
func TestReasonsLoseTheirSecrets(t *testing.T) {
	t.Parallel()
	m := startTeam(t, options{})
	token := m.tokens["web-1"]
	m.expect(201, "web-1", "POST /v1/events", joinFor("web-1", "web")+fmt.Sprintf(`
		{"kind":"health","group":"shop","candidate":"web-1","incarnation":"1","check":"db","run":1,"status":"fail","reason":"T=%[1]s mysql -phunter2"}
		{"kind":"health","group":"shop","candidate":"web-1","incarnation":"1","check":"db","run":2,"status":"fail","reason":%[2]q}
		{"kind":"leave","group":"shop","candidate":"web-1","incarnation":"1","reason":"%[1]s"}`, token, strings.Repeat("pwd=a ", 682)))
	m.expect(201, "alice", "POST /v1/groups/shop/pause", `{"reason":"token: `+token+` leaked, as did nats://bob:hunter2@n1"}`)

	stored := m.expect(200, "viewer", "GET /v1/events", "")
	require.NotContains(t, stored, token)
	require.Contains(t, stored, "T=*** mysql -p***")
	require.Contains(t, stored, "token: *** leaked, as did nats://***@n1")
}
