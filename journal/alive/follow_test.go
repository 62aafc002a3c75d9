package alive_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal/alive"
	"github.com/leadership-journal/journald/test/testenv"
	"github.com/leadership-journal/journald/test/testenv/natsenv"
	"github.com/leadership-journal/journald/test/testenv/virtual"
	"github.com/leadership-journal/journald/test/testenv/wait"
)

// recorder is a listener that records its calls.
type recorder struct {
	t     *testing.T
	calls chan string
}

func (e *recorder) Began() { e.calls <- "began" }
func (e *recorder) Lost()  { e.calls <- "lost" }

func (e *recorder) Changed(changes []alive.Change) {
	for _, c := range changes {
		if c.Received.IsZero() || c.Stored.IsZero() || time.Since(c.Received) > testTimeout {
			e.calls <- "wrong Received"
		}
		e.calls <- fmt.Sprint(c.Group, "/", c.Candidate, " ", c.Incarnation, " ", c.Until)
	}
}

// startFollow follows a bucket until the end of the test.
func startFollow(t *testing.T, b *alive.Bucket) *recorder {
	t.Helper()
	e := &recorder{t: t, calls: make(chan string, 1000)}
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- b.Follow(ctx, e) }()
	t.Cleanup(func() {
		cancel()
		require.ErrorIs(t, wait.Receive(t, "Follow returns", done), context.Canceled)
	})
	return e
}

// waitFor waits for a call, and returns the calls before it.
func (e *recorder) waitFor(want string) (before []string) {
	e.t.Helper()
	deadline := time.After(testTimeout)
	for {
		select {
		case got := <-e.calls:
			if got == want {
				return before
			}
			before = append(before, got)
		case <-deadline:
			require.Failf(e.t, "never told", "%s, but %s", want, strings.Join(before, ", "))
		}
	}
}

// candidate renews one key.
type candidate struct {
	t        *testing.T
	b        *alive.Bucket
	revision uint64
	run      uint64
}

// renew retries until the key is renewed, and returns the call that reports it.
func (r *candidate) renew() string {
	r.t.Helper()
	r.run++
	incarnation := fmt.Sprint("run-", r.run)
	deadline := time.Now().Add(testTimeout)
	for {
		newer, err := r.b.Renew(r.t.Context(), k1, heartbeat(incarnation), r.revision)
		if err == nil {
			r.revision = newer
			return "flink.prod/jm/1 " + incarnation + " 0"
		}
		require.True(r.t, time.Now().Before(deadline), "%v", err)
		if entry, err := r.b.Get(r.t.Context(), k1); err == nil {
			if r.revision = 0; entry != nil {
				r.revision = entry.Revision
			}
		}
	}
}

func TestFollow(t *testing.T) {
	forEachClusterSize(t, func(t *testing.T, b *alive.Bucket, _ jetstream.JetStream) {
		r := &candidate{t: t, b: b}
		before := r.renew()
		e := startFollow(t, b)
		require.Empty(t, e.waitFor("began"))
		require.Empty(t, e.waitFor(before))
		for range 3 {
			require.Empty(t, e.waitFor(r.renew()))
		}
		written, err := b.Expire(t.Context(), k1, tombstone(9), r.revision)
		require.NoError(t, err)
		require.True(t, written)
		require.Empty(t, e.waitFor("flink.prod/jm/1 1 9"))
	})
}

func TestChangesArriveInOrder(t *testing.T) {
	url := natsenv.URLs(t, 1)
	b := open(t, connect(t, url), 1)
	e := startFollow(t, b)
	e.waitFor("began")
	var want []string
	for i := range 500 {
		_, err := b.Renew(t.Context(), alive.Key{Group: "g", Candidate: fmt.Sprint(i)}, heartbeat("1"), 0)
		require.NoError(t, err)
		want = append(want, fmt.Sprint("g/", i, " 1 0"))
	}
	last := want[len(want)-1]
	require.Equal(t, want[:len(want)-1], e.waitFor(last))
}

// TestInvalidKeysAreIgnored has other clients write invalid keys and values. An
// invalid value belongs to no incarnation.
func TestInvalidKeysAreIgnored(t *testing.T) {
	url := natsenv.URLs(t, 1)
	js := connect(t, url)
	b := open(t, js, 1)
	e := startFollow(t, b)
	e.waitFor("began")
	kv, err := js.KeyValue(t.Context(), alive.Name)
	require.NoError(t, err)
	for _, key := range []string{"one", "a.b.c", "g.=zz"} {
		_, err = kv.Put(t.Context(), key, []byte("{}"))
		require.NoError(t, err)
	}
	_, err = kv.Put(t.Context(), "g.k", []byte("no JSON"))
	require.NoError(t, err)
	require.Empty(t, e.waitFor("g/k  0"))
	require.NoError(t, kv.Delete(t.Context(), "g.k"))
	r := &candidate{t: t, b: b}
	require.Empty(t, e.waitFor(r.renew()))
}

func TestFollowDetectsLostBucket(t *testing.T) {
	forEachClusterSize(t, func(t *testing.T, b *alive.Bucket, js jetstream.JetStream) {
		r := &candidate{t: t, b: b}
		r.renew()
		e := startFollow(t, b)
		e.waitFor("began")
		require.NoError(t, js.DeleteStream(t.Context(), "KV_alive"))
		e.waitFor("lost")
		require.Empty(t, e.waitFor("began"))
		require.Empty(t, e.waitFor(r.renew()))
	})
}

// TestExpireOfMissingKeyRestartsWatch checks that a missing key is noticed when
// its tombstone is written, since deletions are not reported.
func TestExpireOfMissingKeyRestartsWatch(t *testing.T) {
	url := natsenv.URLs(t, 1)
	js := connect(t, url)
	b := open(t, js, 1)
	r := &candidate{t: t, b: b}
	e := startFollow(t, b)
	e.waitFor("began")
	require.Empty(t, e.waitFor(r.renew()))
	stream, err := js.Stream(t.Context(), "KV_alive")
	require.NoError(t, err)
	require.NoError(t, stream.Purge(t.Context()))
	written, err := b.Expire(t.Context(), k1, tombstone(9), r.revision)
	require.NoError(t, err)
	require.False(t, written)
	require.Equal(t, []string{"lost"}, e.waitFor("began"))
}

// slowListener takes its time for each change, as a projector does during a burst.
type slowListener struct {
	*recorder
	takes time.Duration
}

func (l slowListener) Changed(changes []alive.Change) {
	sleep.For(l.t.Context(), l.takes)
	l.recorder.Changed(changes)
}

// After a restart the projector decides all groups again, which would keep it busy.
func TestBusyListenerDoesNotRestartTheWatch(t *testing.T) {
	for takes := 3 * time.Second; takes < 5*time.Second; takes += 300 * time.Millisecond {
		virtual.Run(t, takes.String(), func(t *testing.T) {
			b := open(t, connect(t, natsenv.URLs(t, 1)), 1)
			r, e := &candidate{t: t, b: b}, &recorder{t: t, calls: make(chan string, 1000)}
			ctx, cancel := context.WithTimeout(t.Context(), 4*takes)
			defer cancel()
			renewal := r.renew()
			require.ErrorIs(t, b.Follow(ctx, slowListener{e, takes}), context.DeadlineExceeded)
			require.Equal(t, []string{"began", renewal}, e.waitFor("lost"))
			require.Empty(t, e.calls)
		})
	}
}

// TestFollowDetectsFailedConnection breaks the connection, and stalls it: the
// network then drops everything.
func TestFollowDetectsFailedConnection(t *testing.T) {
	for name, network := range map[string]struct{ fails, recovers func(*testenv.TCPProxy) }{
		"broken":  {(*testenv.TCPProxy).Cut, (*testenv.TCPProxy).Resume},
		"stalled": {(*testenv.TCPProxy).Freeze, (*testenv.TCPProxy).Thaw},
	} {
		virtual.Run(t, name, func(t *testing.T) {
			url := natsenv.URLs(t, 1)
			r := &candidate{t: t, b: open(t, connect(t, url), 1)}
			proxy := testenv.NewTCPProxy(t, natsenv.Address(url))
			e := startFollow(t, open(t, connect(t, "nats://"+proxy.Addr()), 1))
			e.waitFor("began")
			require.Empty(t, e.waitFor(r.renew()))
			network.fails(proxy)
			require.Empty(t, e.waitFor("lost"))
			missed := r.renew()
			network.recovers(proxy)
			e.waitFor("began")
			require.Empty(t, e.waitFor(missed))
		})
	}
}
