package main

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestListOfServers(t *testing.T) {
	t.Parallel()
	s := serve(t, "--data", t.TempDir())
	s.must("publish", "grant", "demo/web", "candidate=web-1", "session=S1", "--wait", "applied")
	standIn := func(handler http.HandlerFunc) string {
		server := httptest.NewServer(handler)
		t.Cleanup(server.Close)
		return server.URL
	}
	hanging := standIn(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	unready := standIn(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) })
	const away = "http://127.0.0.1:1"

	require.Contains(t, s.must("get", "leaders", "--server", away+", "+hanging+","+unready+","+s.url), "web-1")
	require.Contains(t, s.run("get", "leaders", "--server", away+","+unready).err, "answered 503")
	require.Contains(t, s.run("get", "leaders", "--server", s.url+",nowhere").err, `"nowhere" is not a URL`)
}
