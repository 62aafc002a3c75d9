//go:build servers

package clients_test

import (
	"fmt"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/access"
)

// Four hosts have the least role. The first is killed, and its successor is told
// to hand over to the last.
func TestRoleCandidate(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	write := func(name, text string) string {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		return filepath.Join(dir, name)
	}
	hashes, tokens := "", map[string]string{}
	for _, name := range []string{"jm-1", "jm-2", "jm-3", "jm-4", "alice"} {
		token, line, err := access.NewToken(name)
		require.NoError(t, err)
		hashes, tokens[name] = hashes+line, token
	}
	j := program.Start(t, "--data", t.TempDir(), "--config", write("journald.yaml", fmt.Sprintf(`
auth:
  tokens: %s
  rules:
    - {role: candidate, to: ["token:jm-*"], groups: [flink], components: [rest, "job-*"]}
    - {role: operator, to: ["token:alice"]}
`, write("hashes", hashes))))
	upstream, err := url.Parse(j.URL())
	require.NoError(t, err)
	operator := httptest.NewServer(&httputil.ReverseProxy{FlushInterval: -1, Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(upstream)
		r.Out.Header.Set("Authorization", "Bearer "+tokens["alice"])
	}})
	t.Cleanup(operator.Close)

	join := func(name string) *host {
		h := start(t, j.URL(), name, "components=rest", "token="+write(name, tokens[name]))
		h.call("confirmed", "job-of-"+name, "own", "http://"+name) // which follows its join
		awaitLeader(t, operator.URL, "job-of-"+name, confirmedAt("http://"+name))
		return h
	}
	first, second, bystander, chosen := join("jm-1"), join("jm-2"), join("jm-3"), join("jm-4")
	first.call("confirmed", "rest", "S1", "http://jm-1")
	awaitLeader(t, operator.URL, "rest", confirmedAt("http://jm-1"))
	first.kill()

	second.call("granted", "forbidden", "S2")
	second.call("follows", "rest", "S2", "S1")
	second.call("confirmed", "rest", "S2", "http://jm-2")
	awaitLeader(t, operator.URL, "rest", confirmedAt("http://jm-2"))
	require.Contains(t, second.await("warn"), "refuses the grant of forbidden, which is dropped: HTTP 403: token:jm-2 lacks the right")
	require.Contains(t, events(t, operator.URL), "revoke rest stale", "it may end its predecessor's session")

	chosen.call("health", "disk", "pass", "")
	orderTransfer(t, operator.URL, "rest", "jm-4")
	require.Equal(t, "yield\trest\tS2\tjm-4", second.await("yield"))
	require.Equal(t, "stand back\trest\tleadership is being transferred to jm-4", bystander.await("stand back"))
	second.call("revoked", "rest", "S2", "yielded")
	chosen.call("follows", "rest", "S3", "*")
	require.Equal(t, "contend\trest", bystander.await("contend"))
	second.requireNoLogs()

	// A successor that knows nothing of a killed leader still ends the jobs of its session.
	chosen.call("confirmed", "job-1", "S3", "http://jm-4")
	awaitLeader(t, operator.URL, "job-1", confirmedAt("http://jm-4"))
	chosen.kill()
	bystander.call("won", "rest", "S4", "7")
	awaitLeader(t, operator.URL, "job-1", vacant)
	awaitLeader(t, operator.URL, "job-of-jm-4", confirmedAt("http://jm-4"))
	bystander.requireNoLogs()
}
