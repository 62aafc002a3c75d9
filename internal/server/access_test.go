package server_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/server"
)

// newControl returns an access control with the given rules, and the tokens of
// the names in them.
func newControl(tb testing.TB, rules ...access.Rule) (control *access.Control, tokens map[string]string) {
	tb.Helper()
	path := filepath.Join(tb.TempDir(), "tokens")
	tokens = map[string]string{}
	var lines string
	for _, r := range rules {
		name := strings.TrimPrefix(r.To[0], "token:")
		token, line, err := access.NewToken(name)
		require.NoError(tb, err)
		tokens[name] = token
		lines += line
		require.NoError(tb, r.Validate())
	}
	require.NoError(tb, os.WriteFile(path, []byte(lines), 0o600))
	file, err := access.OpenTokens(path, slog.New(slog.DiscardHandler))
	require.NoError(tb, err)
	return &access.Control{Authenticators: []access.Authenticator{file}, Rules: rules}, tokens
}

// documentedRights returns the right of each route in openapi.json.
func documentedRights(tb testing.TB, h *harness) map[string]string {
	tb.Helper()
	rights := map[string]string{}
	for path, methods := range described(tb, h).Paths {
		for method, operation := range methods {
			rights[strings.ToUpper(method)+" "+path] = operation.Right
		}
	}
	return rights
}

// TestRightsOfEveryRoute sends a request to each route, with each role and
// without credentials.
func TestRightsOfEveryRoute(t *testing.T) {
	t.Parallel()
	var rules []access.Rule
	for _, role := range access.Roles() {
		rules = append(rules, access.Rule{Role: access.Role(role), To: []string{"token:" + role}})
	}
	control, tokens := newControl(t, rules...)
	h := start(t, options{access: control})
	rights := documentedRights(t, h)
	require.ElementsMatch(t, routesInSource(t), slices.Collect(maps.Keys(rights)))
	names := strings.NewReplacer("{group}", "g", "{component}", "c", "{candidate}", "other", "{sequence}", "1", "{name}", "x")
	for route, want := range rights {
		method, path, _ := strings.Cut(names.Replace(route), " ")
		verb, _, _ := strings.Cut(strings.TrimSuffix(want, ", by event"), " ")
		verb = strings.TrimSuffix(verb, ",")
		status := h.status(method, path, "")
		require.Equal(t, want != "none", status == http.StatusUnauthorized, "%s without credentials: %d", route, status)
		for _, r := range rules {
			status := h.status(method, path, tokens[string(r.Role)])
			allowed := want == "none" || strings.HasSuffix(want, "by event") || r.Role.Allows(access.Verb(verb))
			require.Equal(t, !allowed, status == http.StatusForbidden, "%s as %s: %d", route, r.Role, status)
			require.NotEqual(t, http.StatusUnauthorized, status, "%s as %s", route, r.Role)
		}
	}
}

// status returns the status of an answer. It does not read the body, which may
// be a stream.
func (h *harness) status(method, path, token string) int {
	h.tb.Helper()
	request, err := http.NewRequestWithContext(h.tb.Context(), method, h.url+path, http.NoBody)
	require.NoError(h.tb, err)
	if token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := http.DefaultClient.Do(request)
	require.NoError(h.tb, err)
	require.NoError(h.tb, response.Body.Close())
	return response.StatusCode
}

// TestRightsForEvents sends events as a candidate, which may speak only for
// itself, and only for its components.
func TestRightsForEvents(t *testing.T) {
	t.Parallel()
	control, tokens := newControl(t,
		access.Rule{Role: "candidate", To: []string{"token:web-1"}, Groups: []string{"shop"}, Components: []string{"web*"}},
		access.Rule{Role: "candidate", To: []string{"token:web-2"}, Groups: []string{"shop"}, Components: []string{"web*"}},
		access.Rule{Role: "operator", To: []string{"token:alice"}},
		access.Rule{Role: "publisher", To: []string{"token:feed"}},
		access.Rule{Role: "admin", To: []string{"token:root"}})
	h := start(t, options{access: control})
	post := func(name, event string) answer {
		return h.do("POST", "/v1/events?wait=applied", "application/json", event, "Authorization", "Bearer "+tokens[name])
	}
	for _, c := range []struct {
		name, event string
		status      int
	}{
		{"web-1", `{"kind":"join","group":"shop","candidate":"web-1","incarnation":"1","components":["web"]}`, 201},
		{"web-1", `{"kind":"join","group":"shop","candidate":"web-1","incarnation":"2","components":["web","db"]}`, 403},
		{"web-1", `{"kind":"join","group":"shop","candidate":"web-2","incarnation":"1","components":["web"]}`, 403},
		{"web-1", `{"kind":"grant","group":"shop","component":"web","candidate":"web-1","session":"S1"}`, 201},
		{"web-2", `{"kind":"confirm","group":"shop","component":"web","candidate":"web-1","session":"S1","address":"x","attempt":1}`, 403},
		{"web-1", `{"kind":"confirm","group":"shop","component":"web","candidate":"web-1","session":"S1","address":"x","attempt":1}`, 201},
		{"web-2", `{"kind":"revoke","group":"shop","component":"web","session":"S1","reason":"mine"}`, 403},
		{"web-1", `{"kind":"confirm","group":"shop","component":"db","candidate":"web-1","session":"S1","address":"x","attempt":1}`, 403},
		{"web-1", `{"kind":"grant","group":"bank","component":"web","candidate":"web-1","session":"S1"}`, 403},
		{"web-1", `{"kind":"grant","group":"shop","component":"web","candidate":"web-1","session":"S2","source":"observer/x"}`, 403},
		{"web-1", `{"kind":"withdraw","group":"shop","component":"web","session":"S1","reason":"x","source":"operator/x"}`, 403},
		{"feed", `{"kind":"withdraw","group":"shop","component":"web","reason":"x","source":"operator/x"}`, 403},
		{"alice", `{"kind":"withdraw","group":"shop","component":"web","reason":"x","source":"operator/x"}`, 201},
		{"web-1", `{"kind":"pause","group":"shop","actor":"web-1","reason":"x"}`, 403},
		{"alice", `{"kind":"pause","group":"shop","actor":"alice","reason":"x"}`, 201},
		{"alice", `{"kind":"policy","group":"shop","policy":{},"actor":"alice","reason":"x"}`, 403},
		{"root", `{"kind":"policy","group":"shop","policy":{},"actor":"root","reason":"x"}`, 201},
		{"root", `{"kind":"alert","group":"shop","name":"NoLeader","reason":"x","projector":1,"basis":1}`, 403},
	} {
		a := post(c.name, c.event)
		require.Equal(t, c.status, a.status, "%s: %s: %s", c.name, c.event, a.body)
	}
}

// TestVerifiedSender requires that journald alone names the sender of an event.
func TestVerifiedSender(t *testing.T) {
	t.Parallel()
	control, tokens := newControl(t, access.Rule{Role: "admin", To: []string{"token:alice"}})
	h := start(t, options{access: control})
	basic := []string{"Authorization", "Bearer " + tokens["alice"]}
	event := `{"specversion":"1.0","id":"1","source":"operator/bob","type":"leadership.pause.v1","subject":"g",` +
		`"time":"2026-08-01T10:00:00Z","data":{"actor":"bob","reason":"x"}%s}`
	a := h.do("POST", "/v1/events", "application/cloudevents+json", strings.Replace(event, "%s", `,"principal":"token:bob"`, 1), basic...)
	require.Equal(t, http.StatusBadRequest, a.status, a.body)
	require.Contains(t, a.body, "is set by journald only")
	a = h.do("POST", "/v1/events", "application/cloudevents+json", strings.Replace(event, "%s", `,"trace":"t1"`, 1), basic...)
	require.Equal(t, http.StatusCreated, a.status, a.body)

	a = h.do("GET", "/v1/events?group=g&kind=pause", "", "", basic...)
	var found struct {
		Records []struct {
			Event struct {
				Principal, Trace string
				Data             struct{ Actor string }
			}
		}
	}
	require.NoError(t, json.Unmarshal([]byte(a.body), &found, json.MatchCaseInsensitiveNames(true)))
	last := found.Records[len(found.Records)-1].Event
	require.Equal(t, "token:alice", last.Principal)
	require.Equal(t, "t1", last.Trace)
	require.Equal(t, "token:alice", last.Data.Actor, "it claimed to be bob")
}

func TestInvalidCredentials(t *testing.T) {
	t.Parallel()
	control, tokens := newControl(t, access.Rule{Role: "admin", To: []string{"token:alice"}})
	h := start(t, options{access: control})
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, h.url+"/v1/groups", http.NoBody)
	require.NoError(t, err)
	request.SetBasicAuth("anybody", tokens["alice"])
	response, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	require.NoError(t, response.Body.Close())
	require.Equal(t, http.StatusOK, response.StatusCode, "a browser sends the token as a password")
	for _, header := range []string{
		"Bearer " + tokens["alice"][:20], "Bearer " + tokens["alice"] + "x", "Bearer a.b.c", "Bearer", "Basic !", tokens["alice"],
	} {
		a := h.do("GET", "/v1/groups", "", "", "Authorization", header)
		require.Equal(t, http.StatusUnauthorized, a.status, header)
		require.NotContains(t, a.body, "ljt_")
		require.Len(t, a.header.Values("WWW-Authenticate"), 2)
	}
}

// TestForeignHost sends a request as a page does whose name resolves to
// loopback (DNS rebinding).
func TestForeignHost(t *testing.T) {
	t.Parallel()
	h := start(t, options{})
	for host, want := range map[string]int{
		"": 200, "localhost:8086": 200, "127.0.0.1": 200, "[::1]:8086": 200, "journald.localhost": 200,
		"evil.example": 421, "evil.example:8086": 421, "localhost.evil.example": 421,
	} {
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, h.url+"/v1/groups", http.NoBody)
		require.NoError(t, err)
		request.Host = host
		response, err := http.DefaultClient.Do(request)
		require.NoError(t, err)
		require.NoError(t, response.Body.Close())
		require.Equal(t, want, response.StatusCode, host)
	}
}

// Beyond loopback, programs may use any name. A browser may do so only if it has to identify itself.
func TestForeignHostOfABrowser(t *testing.T) {
	t.Parallel()
	open, closed := start(t, options{}).handler, startTeam(t, options{}).handler
	for _, c := range []struct {
		host   string
		header http.Header
		want   int
	}{
		{"other.example", http.Header{"User-Agent": {"curl/8"}}, 200},
		{"other.example", http.Header{"User-Agent": {"node"}, "Accept-Language": {"*"}, "Sec-Fetch-Mode": {"cors"}}, 200},
		{"other.example", http.Header{"User-Agent": {"node"}, "Accept-Language": {"*"}}, 200},
		{"other.example", http.Header{"User-Agent": {"Deno/2.5.0"}, "Accept-Language": {"*"}}, 200},
		{"other.example", http.Header{"User-Agent": {"node"}, "Accept-Language": {"en-US,en;q=0.5"}}, 421},
		{"other.example", http.Header{"User-Agent": {"node"}, "Accept-Language": {"*"}, "Origin": {"null"}}, 421},
		{"other.example", http.Header{"User-Agent": {"Mozilla/5.0"}, "Accept-Language": {"*"}}, 421},
		{"other.example", http.Header{"User-Agent": {"Mozilla/5.0 (Windows NT) WindowsPowerShell/5.1"}}, 200},
		{"other.example", http.Header{"User-Agent": {"Mozilla/5.0"}}, 421},
		{"other.example", http.Header{"User-Agent": {"curl/8"}, "Accept-Language": {""}}, 421},
		{"other.example", http.Header{"Origin": {"http://other.example"}}, 421},
		{"other.example", http.Header{"Sec-Fetch-Site": {"same-origin"}}, 421},
		{"192.0.2.1:8086", http.Header{"User-Agent": {"Mozilla/5.0"}}, 200},
	} {
		status := func(h http.Handler) int {
			request, answer := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/groups", http.NoBody), httptest.NewRecorder()
			request.Host, request.Header = c.host, c.header
			h.ServeHTTP(answer, request)
			return answer.Code
		}
		require.Equal(t, c.want, status(open), c)
		require.Equal(t, 401, status(closed), c)
	}
}

func TestCandidateSpeaksForItsSessions(t *testing.T) {
	t.Parallel()
	m := startTeam(t, options{})
	const events = "POST /v1/events"
	const grant = `{"kind":"grant","group":"shop","component":"web","candidate":%q,"session":%q}` + "\n"
	const release = `{"kind":"release","group":"shop","component":"web","session":%q,"reason":"x"}`
	m.expect(201, "web-1", events, fmt.Sprintf(grant+release, "web-1", "S1", "S1"))
	m.expect(403, "web-2", events, fmt.Sprintf(grant+release, "web-2", "S1", "S1"))
	m.expect(201, "web-2", events+"?wait=applied", fmt.Sprintf(grant, "web-2", "S2"))
	m.expect(201, "web-1", events, fmt.Sprintf(release, "S1"))
	m.expect(403, "web-2", events, fmt.Sprintf(release, "S1"))
	m.expect(403, "web-1", events, fmt.Sprintf(release, "S2"))
	// A restore has lost the grant. The record could not end another candidate's term of that name.
	require.Contains(t, m.expect(201, "web-1", events+"?wait=applied", fmt.Sprintf(release, "S3")), `"unknown-session"`)
	require.Contains(t, m.expect(200, "viewer", "GET /v1/events?group=shop", ""), `"session":"unknown:S3"`)
	require.Contains(t, m.expect(403, "web-1", "PUT /v1/groups/shop/candidates/web-2/alive", `{"incarnation":"1"}`), "identity's own name")
}

func TestCandidateEndsTheSessionThatItFollows(t *testing.T) {
	t.Parallel()
	m := startTeam(t, options{})
	const events = "POST /v1/events?wait=applied"
	const grant = `{"kind":"grant","group":%q,"component":%q,"candidate":%q,"session":%q,"follows":%q}` + "\n"
	const revoke = `{"kind":"revoke","group":%q,"component":%q,"session":%q,"candidate":%q,"reason":"expired"}`
	for _, component := range []string{"web", "job-1", "job-2"} {
		m.expect(201, "web-1", events, fmt.Sprintf(grant, "shop", component, "web-1", "S1", ""))
	}
	m.expect(403, "web-2", events, fmt.Sprintf(revoke, "shop", "job-1", "S1", "web-2"))
	m.expect(201, "web-2", events, fmt.Sprintf(grant+revoke, "shop", "web", "web-2", "S2", "S1", "shop", "job-1", "S1", ""))
	m.expect(201, "web-2", events, fmt.Sprintf(revoke, "shop", "job-2", "S1", ""))
	require.NotContains(t, m.expect(200, "viewer", "GET /v1/groups/shop", ""), "overlap")
	m.expect(403, "web-1", events, fmt.Sprintf(revoke, "shop", "web", "S2", ""))
	m.expect(201, "web-1", events, fmt.Sprintf(revoke, "shop", "web", "its-grant-is-late", "web-1"))

	// In a managed group a revoke would let a second leader begin beside the first.
	m.expect(201, "root", events, `{"kind":"policy","group":"shop","policy":{"election":"managed"},"actor":"root","reason":"x"}`)
	m.expect(403, "web-1", events, fmt.Sprintf(grant+revoke, "shop", "web", "web-1", "S3", "S2", "shop", "web", "S2", ""))
	m.expect(403, "web-1", events, fmt.Sprintf(revoke, "shop", "web", "not-yet-granted", "web-1"))
}

func TestLeaderEndsTheJobsOfFormerLeaders(t *testing.T) {
	t.Parallel()
	m := startTeam(t, options{})
	const events = "POST /v1/events?wait=applied"
	const grant = `{"kind":"grant","group":"shop","component":%q,"candidate":%q,"session":%[2]q}`
	const end = `{"kind":"withdraw","group":"shop","component":%q,"session":"web-1","reason":"gone","ends":true}
		{"kind":"revoke","group":"shop","component":%[1]q,"session":"web-1","reason":"expired"}`
	m.expect(201, "web-1", events, fmt.Sprintf(grant, "job-1", "web-1"))
	m.expect(201, "web-1", events, fmt.Sprintf(grant, "cron", "web-1"))
	m.expect(403, "web-2", events, fmt.Sprintf(end, "job-1"))
	m.expect(201, "web-2", events, fmt.Sprintf(grant, "web", "web-2"))
	m.expect(403, "web-2", events, fmt.Sprintf(end, "job-1"))
	m.expect(201, "web-1", events, fmt.Sprintf(grant, "dispatcher", "web-1"))
	m.expect(201, "web-2", events, fmt.Sprintf(grant, "dispatcher", "web-2"))
	m.expect(201, "web-2", events, fmt.Sprintf(end, "job-1"))
	m.expect(403, "web-2", events, fmt.Sprintf(end, "cron"))
}

// authenticatorFunc is an [access.Authenticator].
type authenticatorFunc func() (*access.Identity, error)

func (f authenticatorFunc) Authenticate(*http.Request) (*access.Identity, error) { return f() }

func TestStreamEndsWithItsRight(t *testing.T) {
	t.Parallel()
	control, tokens := newControl(t, access.Rule{Role: "observer", To: []string{"token:alice"}})
	var current atomic.Pointer[access.Control]
	h := start(t, options{changingAccess: &current, setUp: func(s *server.Server) { s.SetRecheckInterval(time.Millisecond) }})
	var checks atomic.Int64
	outage := &access.Control{Authenticators: []access.Authenticator{authenticatorFunc(func() (*access.Identity, error) {
		checks.Add(1)
		return nil, context.DeadlineExceeded
	})}}
	for _, next := range []*access.Control{{Rules: control.Rules}, {Authenticators: control.Authenticators}} {
		current.Store(control)
		stream := h.openWatch(tokens["alice"], "")
		checks.Store(0)
		current.Store(outage)
		require.Equal(t, http.StatusServiceUnavailable, h.status("GET", "/v1/groups", tokens["alice"]))
		h.until("the identity is checked again", func() bool { return checks.Load() > 3 }) // an outage ends no stream
		current.Store(next)
		giveUp := time.AfterFunc(time.Minute, func() { stream.Close() })
		_, err := io.Copy(io.Discard, stream)
		giveUp.Stop()
		require.NoError(t, err)
	}
}

// TestReadsStayInScope requires that the query which gives the right also
// limits the answer.
func TestReadsStayInScope(t *testing.T) {
	t.Parallel()
	control, tokens := newControl(t,
		access.Rule{Role: "admin", To: []string{"token:root"}},
		access.Rule{Role: "observer", To: []string{"token:web"}, Groups: []string{"shop"}, Components: []string{"web"}})
	m := &team{start(t, options{access: control}), tokens}
	const term = `{"kind":"grant","group":%[1]q,"component":%[2]q,"candidate":%[3]q,"session":"S"}
{"kind":"confirm","group":%[1]q,"component":%[2]q,"candidate":%[3]q,"session":"S","address":%[3]q,"attempt":1}`
	for _, names := range [][]any{{"hidden", "web", "hidden"}, {"shop", "web-hidden", "hidden"}, {"shop", "web", "visible"}} {
		m.expect(201, "root", "POST /v1/events?wait=published&timeout=5m", fmt.Sprintf(term, names...))
	}
	const scope = "?group=shop&component=web"
	for _, path := range []string{"/v1/events", "/v1/groups", "/v1/diff", "/v1/timeline", "/v1/report", "/v1/watch"} {
		m.expect(403, "web", "GET "+path+"?group=hidden", "")
		m.expect(403, "web", "GET "+path+"?group=shop&component=web-hidden", "")
		m.expect(400, "web", "GET "+path+scope+"&group=hidden", "")
		if path != "/v1/watch" {
			body := m.expect(200, "web", "GET "+path+scope, "")
			want := "visible"
			if path == "/v1/report" { // it names no candidates
				want = `"component":"web"`
			}
			require.Contains(t, body, want, path)
			require.NotContains(t, body, "hidden", path)
		}
	}
	stream := m.openWatch(tokens["web"], scope+"&from=seq:1")
	defer stream.Close()
	for lines := bufio.NewScanner(stream); !strings.Contains(lines.Text(), "visible"); {
		require.True(t, lines.Scan())
		require.NotContains(t, lines.Text(), "hidden")
	}
}
