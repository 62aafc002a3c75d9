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
	"github.com/leadership-journal/journald/internal/testenv"
	"github.com/leadership-journal/journald/internal/testenv/observertest"
)

func TestSessionReturns(t *testing.T) {
	t.Parallel()
	s, j := server{t, testenv.Consul(t)}, observertest.New(t)
	a := s.session("release")
	s.acquire("apps/leader", a, "a")
	stop := j.Run(source(t, s.Addr()))
	j.AwaitState("consul", "leader", "a leads")

	// A plain write resets LockIndex. The key stays held, also for the next run.
	s.put("kv/apps/leader", "a")
	s.acquire("apps/marker", a, "b")
	j.AwaitState("consul", "marker", "b leads")
	stop()
	j.Run(source(t, s.Addr()))
	s.acquire("apps/next-marker", a, "c")
	j.AwaitState("consul", "next-marker", "c leads")
	require.Equal(t, []string{"grant a", "grant b", "grant c"}, j.Terms())

	s.put("kv/apps/leader?release="+a, "a")
	j.AwaitState("consul", "leader", "vacant: released")
	s.acquire("apps/leader", a, "a")
	j.AwaitState("consul", "leader", "a leads")
	require.Equal(t, []string{"grant a", "grant b", "grant c", "revoke a", "grant a"}, j.Terms())
}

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

func TestKindsOfLocks(t *testing.T) {
	t.Parallel()
	s, j := server{t, testenv.Consul(t)}, observertest.New(t)
	a := s.session("release")
	s.put("kv/apps/pool/"+a+"?flags=16210313421097356768&acquire="+a, "") // as api.Semaphore does
	j.Run(source(t, s.Addr()))
	j.AwaitFault("consul", "no election was found below /apps/")

	s.acquire("apps/mutex", a, "")
	j.AwaitState("consul", "mutex", "consul leads")
	s.put("kv/apps/mutex?release="+a, "")
	j.AwaitState("consul", "mutex", "ended")

	// As `consul lock` does for a job with a name.
	s.acquire("apps/job", a, "runner")
	j.AwaitState("consul", "job", "runner leads")
	s.put("kv/apps/job?release="+a, "runner")
	s.Send(http.MethodDelete, "/v1/kv/apps/job", "")
	j.AwaitState("consul", "job", "ended")

	s.acquire("apps/leader", a, "a")
	j.AwaitState("consul", "leader", "a leads")
	s.put("session/destroy/"+a, "")
	j.AwaitState("consul", "leader", "vacant: unmeasured")
	require.Equal(t, "not listed", j.State("consul", "pool/"+a))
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

// A free key looks the same after a release and after a crash.
func TestLockThatWasLostUnseenIsNoOrderlyEnd(t *testing.T) {
	t.Parallel()
	s, j := server{t, testenv.Consul(t)}, observertest.New(t)
	a := s.session("release")
	s.acquire("apps/leader", a, "a")
	stop := j.Run(source(t, s.Addr()))
	j.AwaitState("consul", "leader", "a leads")
	stop()
	s.put("session/destroy/"+a, "")
	j.Run(source(t, s.Addr()))
	j.AwaitState("consul", "leader", "vacant: unmeasured")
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
