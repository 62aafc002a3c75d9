package consul_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/observer/consul"
	"github.com/leadership-journal/journald/internal/observer/keys"
	"github.com/leadership-journal/journald/internal/testenv/observertest"
)

// The server here answers as one that replays its log at a start.
func TestStartingServerShowsNoPastHolder(t *testing.T) {
	t.Parallel()
	starting := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("X-Consul-Index", "7")
		switch query := r.URL.Query(); {
		case !query.Has("recurse"):
			w.WriteHeader(http.StatusNotFound)
		case query.Get("index") != "":
			<-r.Context().Done()
		case query.Has("consistent"):
			fmt.Fprint(w, `[{"Key":"apps/leader","Value":"bm93","Session":"2","LockIndex":2}]`)
		default:
			fmt.Fprint(w, `[{"Key":"apps/leader","Value":"cGFzdA==","Session":"1","LockIndex":1}]`)
		}
	}))
	t.Cleanup(starting.Close)
	j := observertest.New(t)
	defer j.Run(source(t, starting.Listener.Addr().String()))()
	j.AwaitState("consul", "leader", "now leads")
}

func TestRefusedToken(t *testing.T) {
	t.Parallel()
	refusing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "ACL not found", http.StatusForbidden)
	}))
	t.Cleanup(refusing.Close)
	j := observertest.New(t)
	j.Run(source(t, refusing.Listener.Addr().String()))
	j.AwaitFault("consul", "its store refuses: 403 Forbidden: ACL not found")
}

// A server that starts holds a request until it has a leader, and only then gives each
// session a new lifetime. This one ends the holder's session together with another.
func TestLapseAfterASlowStartIsNoRelease(t *testing.T) {
	t.Parallel()
	const lock = `[{"Key":"apps/leader","Value":"YQ==","Session":%q,"LockIndex":1,"ModifyIndex":%d}]`
	var hasLapsed atomic.Bool
	starting := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answer := func(index, body string) {
			w.Header().Set("X-Consul-Index", index)
			fmt.Fprint(w, body)
		}
		switch query := r.URL.Query(); {
		case !query.Has("recurse") && hasLapsed.Load():
			answer("9", "[]")
		case !query.Has("recurse"):
			answer("7", `[{"Node":"n","Behavior":"release","TTL":"1s"}]`)
		case query.Get("index") == "":
			<-time.After(3*time.Second + 100*time.Millisecond)
			answer("7", fmt.Sprintf(lock, "s", 7))
		default:
			hasLapsed.Store(true)
			answer("8", fmt.Sprintf(lock, "", 8))
		}
	}))
	t.Cleanup(starting.Close)
	store, err := consul.NewStore(consul.Options{Servers: []string{starting.URL}}, "apps")
	require.NoError(t, err)

	var loss keys.Loss
	require.ErrorIs(t, store.Watch(t.Context(), "6", func(r *keys.Report) error {
		if loss = r.Losses["s"]; r.Revision == "8" {
			return io.EOF
		}
		return nil
	}), io.EOF)
	require.False(t, loss.IsOrderly)
	require.NotZero(t, loss.Renewed)
}
