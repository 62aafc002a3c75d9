package client

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/network"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal/alive"
)

// pipes is a server in virtual time. It numbers its connections from 1.
type pipes struct {
	network.Simulation
	accepted chan net.Conn
	isFull   atomic.Bool  // it takes no more connections
	connects atomic.Int64 // the time that a connection takes
	dialed   atomic.Int32
	open     atomic.Int32
}

type numbered struct {
	net.Conn
	number int32
}

func (p *pipes) Addr() net.Addr { return &net.TCPAddr{} }
func (p *pipes) Close() error   { close(p.accepted); return nil }

func (p *pipes) Accept() (net.Conn, error) {
	if conn, ok := <-p.accepted; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}

func (p *pipes) DialContext(ctx context.Context, _, _ string) (net.Conn, error) {
	if p.isFull.Load() {
		sleep.For(ctx, dialTimeout)
		return nil, io.ErrNoProgress
	}
	if !sleep.For(ctx, time.Duration(p.connects.Load())) {
		return nil, ctx.Err()
	}
	ours, theirs := net.Pipe()
	p.accepted <- numbered{theirs, p.dialed.Add(1)}
	return ours, nil
}

// openPipes returns a client whose server answers renewals as told. Its streams stay silent.
func openPipes(t *testing.T, answer func(connection int32) (after time.Duration, status int)) (Client, *pipes) {
	p := &pipes{accepted: make(chan net.Conn)}
	server := &http.Server{
		ReadHeaderTimeout: time.Hour,
		ConnContext: func(ctx context.Context, conn net.Conn) context.Context {
			return context.WithValue(ctx, p, conn.(numbered).number)
		},
		ConnState: func(_ net.Conn, state http.ConnState) {
			p.open.Add(map[http.ConnState]int32{http.StateNew: 1, http.StateClosed: -1}[state])
		},
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, _ = io.Copy(io.Discard, r.Body)
			after, status := answer(r.Context().Value(p).(int32))
			if strings.HasSuffix(r.URL.Path, "/watch") && status == http.StatusOK {
				after = time.Hour
			}
			sleep.For(r.Context(), after)
			w.WriteHeader(status)
			_, _ = io.WriteString(w, "{}")
		}),
	}
	go func() { _ = server.Serve(p) }()
	network.Simulate(p)
	defer network.Simulate(nil)
	c, err := Open(t.Context(), Options{Server: "http://localhost", Group: "g", Logger: slog.New(slog.DiscardHandler)})
	require.NoError(t, err)
	t.Cleanup(func() {
		require.NoError(t, c.Close())
		synctest.Wait()
		require.Zero(t, p.open.Load())
		require.NoError(t, server.Close())
	})
	return c, p
}

const renewalsTime = 2500 * time.Millisecond

func renewOnce(t *testing.T, c Client) error {
	ctx, cancel := context.WithTimeout(t.Context(), renewalsTime)
	defer cancel()
	_, err := c.Renew(ctx, alive.Key{Group: "g", Candidate: "k"}, alive.Heartbeat{}, 0)
	return err
}

func TestRenewalsGoOnWhenASlowServerTakesNoMoreConnections(t *testing.T) {
	// The late answer comes before the next renewal begins, and while it waits for a connection.
	for _, slow := range []time.Duration{renewalsTime + 100*time.Millisecond, renewalsTime + time.Second} {
		synctest.Test(t, func(t *testing.T) {
			var delay atomic.Int64
			c, server := openPipes(t, func(int32) (time.Duration, int) { return time.Duration(delay.Swap(0)), http.StatusOK })
			require.NoError(t, renewOnce(t, c))
			server.isFull.Store(true)
			delay.Store(int64(slow))
			began := time.Now()
			require.ErrorIs(t, renewOnce(t, c), context.DeadlineExceeded)
			require.Equal(t, renewalsTime, time.Since(began))

			sleep.For(t.Context(), 250*time.Millisecond)
			require.NoError(t, renewOnce(t, c))
		})
	}
}

// A connection looks open to the client although a full backlog has dropped it.
func TestWorkingConnectionIsPreferredToOneThatWasNeverAccepted(t *testing.T) {
	for _, connects := range []time.Duration{0, 2 * time.Second} { // before and after the late answer
		synctest.Test(t, func(t *testing.T) {
			var delay atomic.Int64
			c, server := openPipes(t, func(connection int32) (time.Duration, int) {
				if connection > 1 {
					return time.Hour, http.StatusOK
				}
				return time.Duration(delay.Swap(0)), http.StatusOK
			})
			require.NoError(t, renewOnce(t, c))
			server.connects.Store(int64(connects))
			delay.Store(int64(renewalsTime + time.Second))
			require.Error(t, renewOnce(t, c))
			require.Equal(t, connects == 0, renewOnce(t, c) != nil)

			sleep.For(t.Context(), 3*time.Second)
			require.NoError(t, renewOnce(t, c))
		})
	}
}

func TestStreamLeavesTheConnectionToTheRenewals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, server := openPipes(t, func(int32) (time.Duration, int) { return 0, http.StatusOK })
		require.NoError(t, renewOnce(t, c))
		server.isFull.Store(true)
		go func() { _ = c.Follow(t.Context(), "k", nil) }()
		synctest.Wait()
		require.NoError(t, renewOnce(t, c))
	})
}

func TestFailureLeadsToAnotherInstanceBehindALoadBalancer(t *testing.T) {
	for _, failure := range []time.Duration{0, renewalsTime + time.Second, time.Hour} { // an error, a late one, and silence
		synctest.Test(t, func(t *testing.T) {
			const pooled = 3
			var hasFailed atomic.Bool
			c, server := openPipes(t, func(connection int32) (time.Duration, int) {
				if hasFailed.Load() && connection <= pooled {
					return failure, http.StatusServiceUnavailable
				}
				return time.Second, http.StatusOK
			})
			results := make(chan error)
			for range pooled {
				go func() { results <- renewOnce(t, c) }()
			}
			for range pooled {
				require.NoError(t, <-results)
			}
			hasFailed.Store(true)
			require.Error(t, renewOnce(t, c))
			sleep.For(t.Context(), 2*time.Second)
			require.NoError(t, renewOnce(t, c))

			sleep.For(t.Context(), lateAnswerTimeout)
			require.EqualValues(t, 1, server.open.Load())
		})
	}
}

func TestTimelyAnswerOfAnotherInstanceDoesNotKeepAFailedOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, _ := openPipes(t, func(connection int32) (time.Duration, int) {
			if connection == 1 {
				return time.Second, http.StatusServiceUnavailable
			}
			return 0, http.StatusOK
		})
		failure := make(chan error)
		go func() { failure <- renewOnce(t, c) }()
		synctest.Wait()
		require.NoError(t, renewOnce(t, c))
		require.Error(t, <-failure)
		require.NoError(t, renewOnce(t, c))
	})
}

func TestRefusedStreamTriesAnotherConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, server := openPipes(t, func(connection int32) (time.Duration, int) {
			return 0, map[bool]int{true: http.StatusServiceUnavailable, false: http.StatusOK}[connection == 1]
		})
		go func() { _ = c.Follow(t.Context(), "k", nil) }()
		sleep.For(t.Context(), time.Second)
		require.EqualValues(t, 2, server.dialed.Load())
	})
}

func TestRenewalIsNotSentAfterItWasGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var requests atomic.Int32
		c, server := openPipes(t, func(int32) (time.Duration, int) {
			requests.Add(1)
			return renewalsTime + 3*time.Second, http.StatusOK
		})
		require.Error(t, renewOnce(t, c))
		server.isFull.Store(true)
		require.Error(t, renewOnce(t, c))
		sleep.For(t.Context(), lateAnswerTimeout)
		require.EqualValues(t, 1, requests.Load())
	})
}
