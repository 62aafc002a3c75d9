// Package virtual runs tests of one node in virtual time, with the real
// embedded NATS server. The clock moves only while all goroutines of the test
// wait, so a lease expires at once, and never because the machine is busy.
//
// It builds on testing/synctest, whose limits hold: the clock stands still
// while a goroutine waits for a socket, a child process or a mutex. So servers
// and clients meet in memory, through the package network and
// [http.DefaultTransport]. NATS opens its own sockets for a cluster and for
// nats.listen, so tests of these stay in real time.
//
// A test uses natsenv.Connect in place of nats.Connect, and [HTTPServer] in
// place of httptest.NewServer.
package virtual

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats-server/v2/server/ats"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/network"
)

// linger outlasts the timers on which goroutines of a stopped NATS server wait.
// synctest fails a test that leaves a goroutine behind.
const linger = 5 * time.Minute

// Test runs a test in virtual time, which begins with the year 2077. The test can
// be neither parallel nor have subtests, but may be a subtest itself.
func Test(t *testing.T, test func(t *testing.T)) {
	t.Helper()

	// NATS expires messages in files by the real clock, so virtual time must be ahead of it.
	start := time.Date(2077, 1, 1, 0, 0, 0, 0, time.UTC)
	require.True(t, time.Now().Before(start), "virtual time must begin in the future")

	// All of the following belongs to the process. Setenv refuses a parallel test.
	t.Setenv("JOURNALD_VIRTUAL_TIME", "1")

	// NATS's first store starts a goroutine that waits for a global channel.
	// Inside the test, that would stop the clock.
	ats.Register()
	defer ats.Unregister()

	dropPooledTimers()
	defer dropPooledTimers()

	defer serializeTimers()()
	defer network.Simulate(nil)
	defer useTransport(http.DefaultTransport)
	defer forgiveLeakOfNATS()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(start))
		network.Simulate(&loopback{listeners: map[int]*listener{}})
		useTransport(&http.Transport{DialContext: network.Simulated().DialContext, ForceAttemptHTTP2: true, IdleConnTimeout: time.Minute})
		t.Cleanup(func() { time.Sleep(linger) })
		test(t)
	})
}

// forgiveLeakOfNATS recovers from synctest's panic if only nats.go has left goroutines behind. Each
// write to an object store starts one, which waits for ever if the write ends before it has first run.
func forgiveLeakOfNATS() {
	cause := recover()
	if cause == nil {
		return
	}
	stacks := make([]byte, 16<<20)
	isOurs := func(stack string) bool {
		return strings.Contains(stack, "synctest bubble") &&
			(!strings.Contains(stack, "(nil chan)") || !strings.Contains(stack, ".resetPendingAcksOnReconnect("))
	}
	if !strings.Contains(fmt.Sprint(cause), "blocked goroutines remain") ||
		slices.ContainsFunc(strings.Split(string(stacks[:runtime.Stack(stacks, true)]), "\n\n"), isOurs) {
		panic(cause)
	}
}

// Run is [testing.T.Run] for a subtest in virtual time.
func Run(t *testing.T, name string, test func(t *testing.T)) {
	t.Helper()
	t.Run(name, func(t *testing.T) { Test(t, test) })
}

// Advance lets time pass in a [Test], and returns when all goroutines wait.
// Work alone takes no time there, so two steps otherwise have the same date.
func Advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

// HTTPServer is [httptest.NewServer] for tests in real or virtual time. The end
// of the test closes it.
func HTTPServer(tb testing.TB, handler http.Handler) *httptest.Server {
	tb.Helper()
	l, err := network.Listen(tb.Context(), "127.0.0.1:0")
	require.NoError(tb, err)
	s := &httptest.Server{Listener: l, Config: &http.Server{Handler: handler}}
	s.Start()
	tb.Cleanup(s.Close)
	return s
}

// dropPooledTimers empties the sync.Pool in which nats.go keeps its timers,
// because a timer works only with the clock under which it was made. A pool's
// content survives one collection.
func dropPooledTimers() {
	runtime.GC()
	runtime.GC()
}

func useTransport(transport http.RoundTripper) { http.DefaultTransport = transport }
