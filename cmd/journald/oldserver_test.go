package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
)

// A proxy changes each request into one that the server does not know, as that of a newer program would be.
func TestServerIsTooOld(t *testing.T) {
	t.Parallel()
	upstream, err := url.Parse(serve(t, "--data", t.TempDir()).url)
	require.NoError(t, err)
	through := func(change func(*http.Request)) (got result, tooOld string) {
		proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(upstream)
			change(r.Out)
		}})
		defer proxy.Close()
		return call(t.Context(), "", nil, "get", "groups", "--server", proxy.URL),
			fmt.Sprintf("journald at %s is too old for this command", proxy.URL)
	}

	for name, change := range map[string]func(*http.Request){
		"route":     func(r *http.Request) { r.URL.Path = "/v1/unheard-of" },
		"method":    func(r *http.Request) { r.Method = http.MethodPatch },
		"parameter": func(r *http.Request) { r.URL.RawQuery = "unheard-of=true" },
	} {
		got, tooOld := through(change)
		require.Equal(t, cli.ExitUsage, got.code, name)
		require.Contains(t, got.err, tooOld, name)
	}

	got, tooOld := through(func(r *http.Request) { r.URL.RawQuery = "limit=many" })
	require.Contains(t, got.err, "limit")
	require.NotContains(t, got.err, tooOld, "a wrong value")
}
