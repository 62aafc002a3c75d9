//go:build unix

package agent

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func loadRole(t *testing.T, keys string) (*LoadedConfig, error) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "agent.yaml")
	require.NoError(t, os.WriteFile(file, []byte("group: g\ncandidate: c\n"+keys), 0o600))
	return Load(file, "")
}

func TestAnswersOfEachKind(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if to := r.URL.Query().Get("to"); to != "" {
			http.Redirect(w, r, to, http.StatusFound)
		} else if r.URL.Path == "/secret" && (r.Header.Get("X-Token") != "t" || r.Host != "db") {
			w.WriteHeader(http.StatusUnauthorized)
		} else if status, err := strconv.Atoi(r.URL.Path[1:]); err == nil {
			w.WriteHeader(status)
		} else if r.URL.Path == "/long" {
			_, _ = w.Write([]byte(strings.Repeat(" ", 1<<20)))
		}
		_, _ = w.Write([]byte(r.URL.RawQuery))
	}))
	defer server.Close()
	closed := httptest.NewServer(nil)
	closed.Close()

	command := func(line string) string { return "kind: exec, settings: {command: [sh, -c, '" + line + "']}" }
	request := func(url string) string { return "kind: http, settings: {contains: primary, url: '" + url + "'}" }
	port := func(s *httptest.Server) string {
		return "kind: tcp, settings: {address: '" + s.Listener.Addr().String() + "'}"
	}
	const headers = ", headers: {x-token: t, Host: db}}"
	const revision = `, revision: 'term (\d+)'`
	for want, roles := range map[programRole][]string{
		roleLeader: {
			command("true"), command("echo term 7") + revision, request(server.URL + "/200?primary"), port(server),
			strings.TrimSuffix(request(server.URL+"/secret?primary"), "}") + headers,
		},
		roleStandby: {
			command("exit 1") + revision, request(server.URL + "/200?replica"), request(server.URL + "/503?primary"), port(closed),
			request(server.URL + "/?to=https://leader.example/"), request(server.URL + "/?to=" + closed.URL),
		},
		roleDown: {command("exit 2"), request(closed.URL)},
		roleUnknown: {
			command("exit 3"), command("no-such-program"), command("kill -9 $$"), command("exec sleep 60") + ", deadline: 100ms",
			command("true") + revision, request(server.URL + "/401"), request(server.URL + "/502"), request(server.URL + "/long?primary"),
			request(server.URL + "/400"), request(server.URL + "/secret?primary"),
			request(server.URL + "/?to=https://127.0.0.1:8480/"), request(server.URL + "/?to=/login"),
		},
	} {
		for _, role := range roles {
			c, err := loadRole(t, "components: [web]\naddress: c\nchecks: [{name: up, "+command("true")+"}]\nrole: {"+role+"}")
			require.NoError(t, err)
			answer := c.role.run(t.Context())
			require.Equal(t, want, answer.role, "%s: %v", role, answer.err)
			require.Equal(t, want == roleDown || want == roleUnknown, answer.err != nil, role)
			require.Equal(t, want == roleStandby, answer.why != "", role)
			if want == roleLeader && c.role.revision != nil {
				require.EqualValues(t, 7, answer.lock.Revision)
			}
		}
	}
}

func TestMistakesBesideRole(t *testing.T) {
	const (
		web  = "components: [web]\naddress: c\n"
		kind = `kind: http, settings: {url: "http://127.0.0.1/"}`
		role = "role: {" + kind + "}\n"
	)
	for keys, want := range map[string]string{
		web + "role: {}":                                              "role.kind",
		web + "role: {kind: disk}":                                    "none of exec, http, tcp",
		web + "role: {kind: http, settings: {command: [x]}}":          "is for checks of kind exec",
		web + "role: {" + kind + ", revision: 'term'}":                "one pair of parentheses",
		web + "role: {" + kind + ", revision: '('}":                   "missing closing",
		web + "role: {" + kind + ", period: 1ms}":                     "not between 100ms and 1m",
		web + `role: {kind: tcp, settings: {address: "127.0.0.1:1"}}`: "role needs a check",
		web + role + "election: managed":                              "elects by itself",
		web + role + "server: nats://127.0.0.1:4222":                  "needs the HTTP URL",
		web + role + "priority: 1":                                    "no use beside role",
		role + "components: [web]":                                    "where clients find the leader",
		role + "components: [a, b]\naddress: c":                       "role asks about one",
	} {
		_, err := loadRole(t, keys)
		require.ErrorContains(t, err, want, keys)
	}
}
