//go:build servers

package main

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/testenv"
	"github.com/leadership-journal/journald/internal/testenv/journald"
	"github.com/leadership-journal/journald/internal/testenv/wait"
)

// serveRelease starts a released server, and returns its URL.
func serveRelease(t *testing.T, r journald.Release) string {
	address := testenv.FreeAddresses(t, 1)[0]
	server := exec.CommandContext(t.Context(), r.Path, "serve", "--listen", address, "--data", t.TempDir())
	server.Env = []string{} // the variables of the tests are no settings of a server
	testenv.Leash(server)
	require.NoError(t, server.Start())
	t.Cleanup(func() { _ = server.Wait() }) // the context has killed it
	wait.For{Every: 50 * time.Millisecond}.Until(t, "the server answers", func() bool {
		return call(t.Context(), "", nil, "--server", "http://"+address, "get", "groups").code == 0
	})
	return "http://" + address
}

func TestCommandsWithReleasedServers(t *testing.T) {
	tooOldFor := map[string][]string{
		"d4b58ec": {"status", "member remove a", "approve", "reject 1", "auth whoami"},
		"bca89ea": {"status", "member remove a"},
	}
	for _, r := range journald.Releases(t) {
		t.Run(r.Commit, func(t *testing.T) {
			s := &testServer{t: t, environ: []string{"JOURNALD_SERVER=" + serveRelease(t, r), "USER=alice"}}
			for _, name := range []string{"demo/web", "demo/api", "other/web"} {
				s.must("publish", "grant", name, "candidate=a", "session=S1")
			}
			s.must("publish", "join", "demo", "candidate=a", "incarnation=1", "components=web")
			s.must("publish", "join", "other", "candidate=b", "incarnation=1", "components=web")

			require.Equal(t, "demo/web\n", s.must("get", "leaders", "demo/web", "-o", "name"))
			require.Equal(t, "demo/api\ndemo/web\n", s.must("get", "leaders", "demo", "--ended", "-o", "name"))
			for _, command := range []string{"history demo/web", "get terms demo/web", "get candidates demo", "describe demo/web", "why demo/web"} {
				require.NotContains(t, s.must(strings.Fields(command)...), "other", command)
			}
			require.Contains(t, s.run("get", "leaders", "nothing").err, "group nothing not found")
			require.Contains(t, s.run("get", "leaders", "demo/nothing").err, "component demo/nothing not found")
			for _, command := range tooOldFor[r.Commit] {
				refused := s.run(strings.Fields(command)...)
				require.Equal(t, cli.ExitUsage, refused.code, command)
				require.Contains(t, refused.err, "is too old for this command", command)
			}
		})
	}
}
