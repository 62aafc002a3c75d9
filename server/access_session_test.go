package server_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/testenv/idp"
)

// The repeated check of the sender passes here, as it does while a session can't be verified.
func TestStreamEndsWithItsSession(t *testing.T) {
	t.Parallel()
	h := start(t, options{access: &access.Control{
		Rules: access.Rules{{Role: "observer", To: []string{"oidc:alice"}}},
		Authenticators: []access.Authenticator{authenticatorFunc(func() (*access.Identity, error) {
			return &access.Identity{Name: "oidc:alice", Session: true, Expires: time.Now().Add(100 * time.Millisecond)}, nil
		})},
	}})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	began := time.Now()
	h.handler.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodGet, "/v1/watch", http.NoBody))
	require.NoError(t, ctx.Err())
	require.GreaterOrEqual(t, time.Since(began), 100*time.Millisecond)
}

func TestBrowserGetsAPageForAFailedSignIn(t *testing.T) {
	t.Parallel()
	p := idp.New(t)
	b := startBrowserWith(t, p, oidcControlBelow(p, "/journald", "key"))
	open := func(status int, path string) string {
		a := b.send("GET", path, "", "Accept", "text/html,*/*")
		require.Equal(t, status, a.status, a.body)
		require.Equal(t, "text/html; charset=utf-8", a.header.Get("Content-Type"))
		require.NotRegexp(t, `(href|src)="/`, a.body)
		return a.body
	}
	next := url.QueryEscape("/?group=shop")

	query := b.authorize("/auth/login?next=" + next)
	query.Set("error", "<denied>")
	page := open(401, "/auth/callback?"+query.Encode())
	require.Contains(t, page, "&lt;denied&gt;")
	require.Contains(t, page, `href="../auth/login?next=`+next+`"`)
	require.Contains(t, open(401, "/auth/callback?"+query.Encode()), `href="../auth/login?next=%2F"`)

	p.SignInAs(idp.Claims{"groups": "others"})
	require.Equal(t, 303, b.signIn().status)
	require.Contains(t, open(403, "/?group=shop"), `href="./auth/login?next=`+next+`"`)
}

func TestBrowserGetsAPageWithoutAToken(t *testing.T) {
	t.Parallel()
	a := startTeam(t, options{}).do("GET", "/?group=shop", "", "", "Accept", "text/html")
	require.Equal(t, 401, a.status)
	require.Len(t, a.header.Values("WWW-Authenticate"), 2, "the browser still asks for the token")
	require.Contains(t, a.body, "your token as the password")
	require.Contains(t, a.body, `href="./?group=shop"`)
}
