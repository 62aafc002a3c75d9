package server_test

import (
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/testenv/idp"
)

// oidcControl makes the group sre of a provider admins.
func oidcControl(p *idp.Provider) *access.Control {
	return &access.Control{
		Rules: access.Rules{{Role: "admin", To: []string{"oidc-group:sre"}}},
		Authenticators: []access.Authenticator{access.NewOIDC(access.OIDCOptions{
			Issuer: p.URL, Audience: idp.ClientID, NameClaim: "email", GroupsClaim: "groups",
			Redirect: "http://journald.invalid/auth/callback", ClientSecret: idp.ClientSecret,
			Client: &http.Client{Transport: p}, Logger: slog.New(slog.DiscardHandler),
		})},
	}
}

// browser keeps cookies, and follows no redirect by itself.
type browser struct {
	*harness
	provider *idp.Provider
	cookies  map[string]string
}

func (b *browser) send(method, path, body string, headers ...string) answer {
	r := httptest.NewRequest(method, path, strings.NewReader(body))
	for name, value := range b.cookies {
		r.AddCookie(&http.Cookie{Name: name, Value: value})
	}
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	w := httptest.NewRecorder()
	b.handler.ServeHTTP(w, r)
	for _, line := range w.Header().Values("Set-Cookie") {
		c, err := http.ParseSetCookie(line)
		require.NoError(b.tb, err)
		require.Less(b.tb, len(line), 4096)
		if b.cookies[c.Name] = c.Value; c.MaxAge < 0 {
			delete(b.cookies, c.Name)
		}
	}
	return answer{w.Code, w.Header(), w.Body.String()}
}

// authorize begins a sign-in, and returns the query of the callback.
func (b *browser) authorize(login string) url.Values {
	w := httptest.NewRecorder()
	b.provider.ServeHTTP(w, httptest.NewRequest(http.MethodGet, b.send("GET", login, "").header.Get("Location"), http.NoBody))
	back, err := url.Parse(w.Header().Get("Location"))
	require.NoError(b.tb, err)
	return back.Query()
}

func (b *browser) callback(query url.Values) answer {
	return b.send("GET", "/auth/callback?"+query.Encode(), "")
}

func startBrowser(t *testing.T) *browser {
	p := idp.New(t)
	return &browser{start(t, options{access: oidcControl(p)}), p, map[string]string{}}
}

func TestSignIn(t *testing.T) {
	b := startBrowser(t)
	require.JSONEq(t, `{"authentication":true,"signIn":"/auth/login","rights":[]}`, b.send("GET", "/v1/identity", "").body)
	b.provider.SignInAs(idp.Claims{"padding": strings.Repeat("x", 7000)})
	login := b.send("GET", "/?group=shop", "").header.Get("Location")
	require.Equal(t, "/?group=shop", b.callback(b.authorize(login)).header.Get("Location"))
	require.Contains(t, b.send("GET", "/v1/identity", "").body, `"name":"oidc:alice@example.org","aliases":["oidc-group:sre"],"session":true`)

	const marker = "X-Requested-With"
	require.Equal(t, 403, b.send("POST", "/v1/events", grantS1).status)
	require.Equal(t, 403, b.send("POST", "/v1/events", grantS1, marker, "journald", "Sec-Fetch-Site", "same-site").status)
	require.Equal(t, 201, b.send("POST", "/v1/events", grantS1, marker, "journald").status)

	require.Equal(t, 204, b.send("POST", "/auth/logout", "").status)
	require.Empty(t, b.cookies)
	require.Equal(t, []string{`Bearer realm="journald"`}, b.send("GET", "/v1/groups", "").header.Values("WWW-Authenticate"))
	b.cookies["journald-session-0"] = b.provider.Token(idp.Claims{"exp": 1})
	require.Equal(t, 303, b.send("GET", "/", "").status, "an expired session signs in again")

	for _, next := range []string{"", "https://other.invalid", "//other.invalid", `/\other.invalid`, "/\t/other.invalid", "/" + strings.Repeat("%", 5000)} {
		require.Equal(t, "/", b.callback(b.authorize("/auth/login?next="+url.QueryEscape(next))).header.Get("Location"), next)
	}
}

func TestSignInRefused(t *testing.T) {
	b := startBrowser(t)
	foreign := b.authorize("/auth/login")
	for want, spoil := range map[string]func(url.Values){
		"has not begun":       func(q url.Values) { maps.Copy(q, foreign) },
		"sign in again":       func(q url.Values) { clear(b.cookies); q.Del("state") },
		"invalid_grant":       func(q url.Values) { q["code"] = foreign["code"] },
		"access_denied":       func(q url.Values) { q.Set("error", "access_denied") },
		"another sign-in":     func(url.Values) { b.provider.SignInAs(idp.Claims{"nonce": "other"}) },
		"not from the issuer": func(url.Values) { b.provider.SignInAs(idp.Claims{"iss": "other"}) },
		"has no name":         func(url.Values) { b.provider.SignInAs(idp.Claims{"email": nil}) },
		"fewer groups":        func(url.Values) { b.provider.SignInAs(idp.Claims{"groups": strings.Repeat("x", 16000)}) },
	} {
		b.provider.SignInAs(nil)
		query := b.authorize("/auth/login")
		spoil(query)
		a := b.callback(query)
		require.Equal(t, 401, a.status, want)
		require.Contains(t, a.body, want)
		require.NotContains(t, a.body, idp.ClientSecret)
		require.Equal(t, 401, b.send("GET", "/v1/groups", "").status, want)
	}
}
