package turnstile_test

import (
	"context"
	"net"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/turnstile"
)

const round = 256

func TestOtherWorkRunsBesideACrowd(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	const crowd, steps = 100 * round, 5
	pacer, arrive := turnstile.NewPacer(func() {}), make(chan struct{})
	var all sync.WaitGroup
	var passed atomic.Int64
	for range crowd {
		all.Go(func() {
			<-arrive
			assert.NoError(t, pacer.Pass(t.Context()))
			passed.Add(1)
		})
	}
	close(arrive)
	for range steps {
		runtime.Gosched()
	}
	require.Less(t, passed.Load(), int64(crowd/2), "a few steps must not wait for the whole crowd")
	all.Wait()
}

// behind returns a pacer whose first round is full. A round ends with each value that is sent to the channel.
func behind(t *testing.T) (*turnstile.Pacer, chan struct{}) {
	t.Helper()
	unlock := make(chan struct{})
	t.Cleanup(func() { close(unlock) })
	pacer := turnstile.NewPacer(func() { <-unlock })
	for range round {
		require.NoError(t, pacer.Pass(t.Context()))
	}
	return pacer, unlock
}

func TestTheNewestCallersPassFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pacer, unlock := behind(t)
		passed := make(chan int, round+1)
		for i := range cap(passed) {
			go func() { assert.NoError(t, pacer.Pass(t.Context())); passed <- i }()
			synctest.Wait()
		}
		gone, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		require.ErrorIs(t, pacer.Pass(gone), context.DeadlineExceeded, "and it takes no place in the round")
		require.Empty(t, passed)

		unlock <- struct{}{}
		for range round {
			require.NotZero(t, <-passed)
		}
		unlock <- struct{}{}
		require.Zero(t, <-passed)
	})
}

type endlessListener struct{ net.Listener }

func (endlessListener) Accept() (net.Conn, error) { return &net.TCPConn{}, nil }

func TestConnectionsAreAcceptedSlowlyOnlyWhileBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pacer, unlock := behind(t)
		listener := pacer.Listener(endlessListener{})
		accept := func(count int) time.Duration {
			began := time.Now()
			for range count {
				_, err := listener.Accept()
				require.NoError(t, err)
			}
			return time.Since(began)
		}
		require.Equal(t, time.Second, accept(160))
		unlock <- struct{}{}
		require.Zero(t, accept(10_000))
	})
}
