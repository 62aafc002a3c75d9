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

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/turnstile"
)

const round, smallRound = 512, 128

// crowded returns a pacer whose first round has been full for some time. A round ends with each value that is sent to the channel.
func crowded(t *testing.T, since time.Duration) (*turnstile.Pacer, chan struct{}) {
	t.Helper()
	unlock := make(chan struct{})
	t.Cleanup(func() { close(unlock) })
	pacer := turnstile.NewPacer(func() { <-unlock })
	require.Equal(t, round, arrive(t, pacer, round))
	<-time.After(since)
	return pacer, unlock
}

// arrive returns how many of some callers pass without waiting.
func arrive(t *testing.T, pacer *turnstile.Pacer, callers int) (passed int) {
	t.Helper()
	gone, cancel := context.WithCancel(t.Context())
	cancel()
	for range callers {
		if pacer.Pass(gone) == nil {
			passed++
		}
	}
	return passed
}

func pass(t *testing.T, pacer *turnstile.Pacer) {
	t.Helper()
	if err := pacer.Pass(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestOnlyALastingCrowdGetsSmallRounds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pacer, unlock := crowded(t, 4*time.Second)
		nextRoundAfter := func(calm time.Duration) (passed int) {
			unlock <- struct{}{}
			synctest.Wait()
			<-time.After(calm)
			return arrive(t, pacer, 1000)
		}
		require.Zero(t, arrive(t, pacer, 1000))
		require.Equal(t, round, nextRoundAfter(2*time.Second), "the wins after the losses are a new crowd")
		<-time.After(3 * time.Second)
		require.Equal(t, round, nextRoundAfter(0))
		<-time.After(2 * time.Second)
		require.Equal(t, smallRound, nextRoundAfter(4*time.Second), "a wave of the same crowd")
		require.Equal(t, round, nextRoundAfter(time.Second))
	})
}

func TestCallersThatOneRoundServesAreNoCrowd(t *testing.T) {
	for waiting, wantPassed := range map[int]int{round - 1: round, round: smallRound} {
		synctest.Test(t, func(t *testing.T) {
			pacer, unlock := crowded(t, 0)
			for range 60 {
				for range waiting {
					go pass(t, pacer)
				}
				<-time.After(100 * time.Millisecond)
				unlock <- struct{}{}
				synctest.Wait()
				arrive(t, pacer, round)
			}
			for arrive(t, pacer, 1) == 0 {
				unlock <- struct{}{}
				synctest.Wait()
			}
			arrive(t, pacer, round)
			unlock <- struct{}{}
			synctest.Wait()
			require.Equal(t, wantPassed, arrive(t, pacer, 1000))
		})
	}
}

func TestOtherWorkRunsBesideANewCrowd(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		const crowd, steps = 50 * round, 5
		unlock, begin := make(chan struct{}), make(chan struct{})
		pacer := turnstile.NewPacer(func() { <-unlock })
		arrive(t, pacer, round)
		var all sync.WaitGroup
		var passed atomic.Int64
		for range crowd {
			all.Go(func() {
				<-begin
				pass(t, pacer)
				passed.Add(1)
			})
		}
		synctest.Wait()
		close(unlock)
		close(begin)
		for range steps {
			runtime.Gosched()
		}
		require.Less(t, passed.Load(), int64(crowd/2), "a few steps must not wait for the whole crowd")
		all.Wait()
	})
}

func TestTheNewestCallersPassFirstOnlyInALastingCrowd(t *testing.T) {
	for _, c := range []struct {
		since      time.Duration
		size, last int
	}{{0, round, round}, {5 * time.Second, smallRound, 0}} {
		synctest.Test(t, func(t *testing.T) {
			pacer, unlock := crowded(t, c.since)
			passed := make(chan int, c.size+1)
			for i := range cap(passed) {
				go func() { pass(t, pacer); passed <- i }()
				synctest.Wait()
			}
			gone, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			require.ErrorIs(t, pacer.Pass(gone), context.DeadlineExceeded, "and it takes no place in the round")
			require.Empty(t, passed)

			unlock <- struct{}{}
			for range c.size {
				require.NotEqual(t, c.last, <-passed)
			}
			unlock <- struct{}{}
			require.Equal(t, c.last, <-passed)
		})
	}
}

type endlessListener struct{ net.Listener }

func (endlessListener) Accept() (net.Conn, error) { return &net.TCPConn{}, nil }

func TestConnectionsAreAcceptedSlowlyOnlyWhileCallersWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pacer, unlock := crowded(t, 5*time.Second)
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
