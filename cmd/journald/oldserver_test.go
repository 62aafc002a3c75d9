//go:build servers

package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv"
	"github.com/leadership-journal/journald/internal/testenv/wait"
)

// release is a released server, by the routes and parameters that it lacks.
type release struct {
	commit             string
	routes, parameters []string
	unknown            string // its words for an unknown parameter
	tooOldFor          []string
}

// imitate returns the URL of this program behind a proxy with those gaps.
func (r release) imitate(t *testing.T) string {
	target, err := url.Parse(serve(t).url)
	require.NoError(t, err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		unknown := slices.IndexFunc(r.parameters, request.URL.Query().Has)
		switch {
		case slices.ContainsFunc(r.routes, func(route string) bool { return strings.HasPrefix(request.URL.Path, route) }):
			http.Error(w, `{"type":"urn:journald:problem:no-route","status":404}`, http.StatusNotFound)
		case request.URL.Path == "/v1/groups" && unknown >= 0:
			http.Error(w, fmt.Sprintf(`{"type":"urn:journald:problem:bad-query","status":400,"errors":[{"field":%q,"problem":%q}]}`,
				r.parameters[unknown], r.unknown), http.StatusBadRequest)
		default:
			proxy.ServeHTTP(w, request)
		}
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// run builds the release from the repository's history, and returns its URL.
func (r release) run(t *testing.T) string {
	dir, address := t.TempDir(), testenv.FreeAddresses(t, 1)[0]
	build := exec.Command("sh", "-c", `git -C ../.. archive "$0" | tar -x -C "$1" && go -C "$1" build -buildvcs=false -o old ./cmd/journald`, r.commit, dir)
	output, err := build.CombinedOutput()
	require.NoError(t, err, "%s\nA shallow clone needs git fetch --unshallow.", output)

	server := exec.CommandContext(t.Context(), filepath.Join(dir, "old"), "serve", "--listen", address, "--data", filepath.Join(dir, "data"))
	testenv.Leash(server)
	require.NoError(t, server.Start())
	t.Cleanup(func() { _ = server.Wait() }) // the context has killed it
	wait.For{Every: 50 * time.Millisecond}.Until(t, "the server answers", func() bool {
		return call(t.Context(), "", nil, "--server", "http://"+address, "get", "groups").code == 0
	})
	return "http://" + address
}

// With JOURNALD_INTEROP the servers are the released programs themselves.
func TestCommandsWithReleasedServers(t *testing.T) {
	for _, r := range []release{{
		commit:     "d4b58ec",
		routes:     []string{"/v1/status", "/v1/members", "/v1/approvals", "/v1/identity"},
		parameters: []string{"group", "component", "ended"},
		unknown:    "is not known here; limit, cursor, at are",
		tooOldFor:  []string{"status", "member remove a", "approve", "reject 1", "auth whoami"},
	}, {
		commit:     "bca89ea",
		routes:     []string{"/v1/status", "/v1/members"},
		parameters: []string{"ended"},
		unknown:    "is unknown; known are group, component, limit, cursor, at",
		tooOldFor:  []string{"status", "member remove a"},
	}} {
		t.Run(r.commit, func(t *testing.T) {
			start := r.imitate
			if os.Getenv("JOURNALD_INTEROP") != "" {
				start = r.run
			}
			s := &testServer{t: t, environ: []string{"JOURNALD_SERVER=" + start(t), "USER=alice"}}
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
			require.Contains(t, s.run("get", "leaders", "nothing").err, "no record of a group")
			require.Contains(t, s.run("get", "leaders", "demo/nothing").err, "no component of this name")
			for _, command := range r.tooOldFor {
				refused := s.run(strings.Fields(command)...)
				require.Equal(t, exitUsage, refused.code, command)
				require.Contains(t, refused.err, "is too old for this command", command)
			}
		})
	}
}
