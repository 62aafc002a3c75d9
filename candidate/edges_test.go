package candidate

import (
	"context"
	"errors"
	"runtime"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// A replaced candidate gives up the leadership that it has won from its own
// elector.
func TestReplacedCandidateLeavesItsElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim, latch := newSimulation(t, policy.Default()), newLatch()
		a := startService(t, sim, "a", latch.configure)
		sim.waitFor(t, "a leads", isLedBy("a"))
		sim.publish("", &journal.Join{Candidate: "a", Incarnation: "another", Components: []string{"web"}})
		<-a.done
		require.ErrorIs(t, a.err, ErrReplaced)
		require.False(t, a.isLeading())
		<-latch.token // the elector has given up its leadership
	})
}

// validatingClient rejects invalid events, as a journald does.
type validatingClient struct{ *testClient }

func (c *validatingClient) Append(ctx context.Context, events ...journal.Event) ([]client.Ack, error) {
	for i := range events {
		if err := events[i].Validate(); err != nil {
			return nil, err
		}
	}
	return c.testClient.Append(ctx, events...)
}

// endsOnce returns a function for OnGranted: its first call ends as given, and
// later ones lead.
func endsOnce(calls *atomic.Int32, end func() error) func(context.Context, *Term) error {
	return func(ctx context.Context, _ *Term) error {
		if calls.Add(1) == 1 {
			return end()
		}
		<-ctx.Done()
		return nil
	}
}

// The term is released however the work ends, and the candidate is elected
// again.
func TestWorkThatEndsInUnusualWays(t *testing.T) {
	for name, end := range map[string]func() error{
		"an error that is not UTF-8":       func() error { return errors.New("bad \xff byte") },
		"an error with control characters": func() error { return errors.New("a\x00b\n\x1b[31m") },
		"an empty error":                   func() error { return errors.New("") },
		"runtime.Goexit": func() error {
			runtime.Goexit()
			return nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				sim := newSimulation(t, managedPolicy())
				var calls atomic.Int32
				startService(t, sim, "a", func(c *Config, cb *Callbacks) {
					c.Client = &validatingClient{c.Client.(*testClient)}
					cb.OnGranted = endsOnce(&calls, end)
				})
				advance(time.Minute)
				require.EqualValues(t, 2, calls.Load())
			})
		})
	}
}

// With an extreme policy a leader keeps its lease, and does not renew it too
// often.
func TestExtremePolicies(t *testing.T) {
	for name, change := range map[string]func(*policy.Policy){
		"a renewal shortly before the expiry": func(p *policy.Policy) { p.Lease.RenewEvery = policy.Duration(12 * time.Second) },
		"a short staleAfter":                  func(p *policy.Policy) { p.Health.StaleAfter = policy.Duration(100 * time.Millisecond) },
		"a lease of two days": func(p *policy.Policy) {
			p.Lease = policy.Lease{
				Duration: policy.Duration(48 * time.Hour), RenewEvery: policy.Duration(time.Hour), ReleaseWithin: policy.Duration(time.Minute),
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := managedPolicy()
				change(&p)
				sim := newSimulation(t, p)
				a := startService(t, sim, "a")
				advance(10 * time.Second)
				require.True(t, a.isLeading())
				sim.update(func() {
					require.Less(t, sim.heartbeats.Revision, uint64(300))
					require.LessOrEqual(t, sim.heartbeats.Keys["a"].Lease, policy.Duration(24*time.Hour))
				})
				advance(time.Minute)
				require.Len(t, a.terms, 1)
			})
		})
	}
}

// The delay before the next work does not grow if each work has run for long.
func TestRestartDelayIsReset(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := managedPolicy()
		p.Lease.Duration, p.Lease.RenewEvery = policy.Duration(time.Hour), policy.Duration(10*time.Minute)
		p.Health.StaleAfter = policy.Duration(time.Hour)
		sim := newSimulation(t, p)
		var ended time.Time
		var maxDelay time.Duration
		startService(t, sim, "a", func(_ *Config, cb *Callbacks) {
			cb.OnGranted = func(ctx context.Context, _ *Term) error {
				if !ended.IsZero() {
					maxDelay = max(maxDelay, time.Since(ended))
				}
				sleep.For(ctx, time.Hour)
				ended = time.Now()
				return nil
			}
		})
		advance(10 * time.Hour)
		require.NotZero(t, ended)
		require.Less(t, maxDelay, 2*time.Second)
	})
}

// A leader stops so slowJoinClient that journald ends its lease. It can be
// elected again later.
func TestCandidateThatStopsTooLateCanLeadAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newSimulation(t, managedPolicy())
		a := startService(t, sim, "a")
		sim.waitFor(t, "a leads", isLedBy("a"))
		b := startService(t, sim, "b")
		sim.waitFor(t, "b has joined", hasJoined("b"))
		reportPass(sim, "a", "b")
		a.setOnStop(func(context.Context) error { <-time.After(50 * time.Second); return nil })
		sim.publish("web", &journal.Transfer{To: "b", Force: true, Order: journal.Order{Actor: "alice", Reason: "maintenance"}})
		sim.waitFor(t, "b leads", isLedBy("b"))
		require.True(t, a.isLeading(), "a's work has not stopped")
		advance(time.Minute)
		a.setOnStop(nil)
		b.stop()
		sim.waitFor(t, "a leads again", isLedBy("a"))
		require.True(t, a.isLeading())
	})
}

// rejectingClient rejects all events while rejects is true, as a journald does
// after the client's credentials were revoked.
type rejectingClient struct {
	*testClient
	rejects atomic.Bool
}

func (c *rejectingClient) Append(ctx context.Context, events ...journal.Event) ([]client.Ack, error) {
	if c.rejects.Load() {
		return nil, journal.ErrInvalid
	}
	return c.testClient.Append(ctx, events...)
}

// If the journal rejects a release, the candidate ends, and no longer renews
// its lease. Another candidate leads when the lease has expired.
func TestRejectedReleaseEndsTheCandidate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newSimulation(t, managedPolicy())
		var c *rejectingClient
		endWork := make(chan struct{})
		a := startService(t, sim, "a", func(cfg *Config, cb *Callbacks) {
			c = &rejectingClient{testClient: cfg.Client.(*testClient)}
			cfg.Client = c
			cb.OnGranted = func(context.Context, *Term) error { <-endWork; return nil }
		})
		sim.waitFor(t, "a leads", isLedBy("a"))
		startService(t, sim, "b")
		sim.waitFor(t, "b has joined", hasJoined("b"))
		c.rejects.Store(true)
		close(endWork)
		<-a.done
		require.ErrorIs(t, a.err, journal.ErrInvalid)
		sim.waitFor(t, "b leads", isLedBy("b"))
	})
}

// In an external election a rejected join does not end the leadership.
func TestRejectedJoinInAnExternalElection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim, c := newSimulation(t, policy.Default()), &rejectingClient{}
		c.rejects.Store(true)
		a := startService(t, sim, "a", func(cfg *Config, cb *Callbacks) {
			newLatch().configure(cfg, cb)
			c.testClient = cfg.Client.(*testClient)
			cfg.Client = c
		})
		advance(time.Minute)
		require.True(t, a.isLeading())
		c.rejects.Store(false)
		sim.waitFor(t, "a has joined", hasJoined("a"))
		require.True(t, a.isLeading())
		a.stop()
		require.NoError(t, a.err)
	})
}

func TestRunWithAContextThatHasEnded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newSimulation(t, managedPolicy())
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		cfg := testConfig(&testClient{simulation: sim}, "a")
		require.NoError(t, Run(ctx, cfg, Callbacks{OnGranted: (&testService{}).lead}))
		sim.readGroup(func(g *view.Group) { require.Empty(t, g.Candidates) })
	})
}

// slowJoinClient delays the acknowledgement of a join.
type slowJoinClient struct{ *testClient }

func (c *slowJoinClient) Append(ctx context.Context, events ...journal.Event) ([]client.Ack, error) {
	acks, err := c.testClient.Append(ctx, events...)
	if _, ok := events[0].Data.(*journal.Join); ok {
		sleep.For(ctx, 2*time.Second)
	}
	return acks, err
}

// A leave of the candidate is stored before its join is acknowledged. It joins
// again.
func TestLeaveBeforeTheJoinIsAcknowledged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newSimulation(t, managedPolicy())
		startService(t, sim, "a", func(c *Config, _ *Callbacks) {
			c.Client, c.Incarnation = &slowJoinClient{c.Client.(*testClient)}, "one"
		})
		advance(time.Second)
		sim.publish("", &journal.Leave{Candidate: "a", Incarnation: "one", Reason: "test"})
		sim.waitFor(t, "a leads", isLedBy("a"))
	})
}

// No candidate needs to join again after a handover.
func TestHandoverNeedsNoJoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newSimulation(t, managedPolicy())
		a := startService(t, sim, "a", newTestDisk().configure)
		sim.waitFor(t, "a leads", isLedBy("a"))
		b := startService(t, sim, "b", newTestDisk().configure)
		sim.waitFor(t, "b is fit", isFit("b"))
		// The standing after a release arrives before its
		// acknowledgement.
		a.client.delayResponses(100 * time.Millisecond)
		b.client.delayResponses(100 * time.Millisecond)
		for i := range 40 {
			next := []*testService{b, a}[i%2]
			sim.transfer(next.name)
			sim.waitFor(t, next.name+" leads", isLedBy(next.name))
			advance(2 * time.Minute) // longer than the hold-down
		}
		require.Len(t, sim.recordsOf(t, "join"), 2)
	})
}

// The reason of the revoke is "shutdown" whatever the cause of the context's
// end, such as a signal.
func TestShutdownBySignal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim, latch := newSimulation(t, policy.Default()), newLatch()
		cfg := testConfig(&testClient{simulation: sim}, "a")
		cfg.Elector = latch.elect
		ctx, cancel := context.WithCancelCause(t.Context())
		done := make(chan error, 1)
		go func() { done <- Run(ctx, cfg, Callbacks{OnGranted: (&testService{}).lead}) }()
		sim.waitFor(t, "a leads", isLedBy("a"))
		cancel(errors.New("terminated signal received"))
		require.NoError(t, <-done)
		require.Equal(t, "shutdown", sim.recordsOf(t, "revoke")[0].Event.Data.(*journal.Revoke).Reason)
	})
}

// If OnYield hangs, the work's context ends in time for the work to stop.
func TestOnYieldThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim, unblock := newSimulation(t, managedPolicy()), make(chan struct{})
		defer close(unblock)
		a := startService(t, sim, "a", func(_ *Config, cb *Callbacks) {
			cb.OnYield = func(context.Context, *Term, client.Yield) error { <-unblock; return nil }
		})
		sim.waitFor(t, "a leads", isLedBy("a"))
		b := startService(t, sim, "b")
		sim.waitFor(t, "b has joined", hasJoined("b"))
		reportPass(sim, "a", "b")
		sim.transfer("b")
		share := workDuration(time.Duration(managedPolicy().Lease.ReleaseWithin))
		advance(share - time.Millisecond)
		require.True(t, a.isLeading())
		advance(time.Millisecond)
		require.False(t, a.isLeading())
		_, yielded := errors.AsType[*Yielded](a.lastCause(t))
		require.True(t, yielded)
		sim.waitFor(t, "b leads", isLedBy("b"))
		require.True(t, b.isLeading())
	})
}

// A leader and two standbys renew as often as three candidates with the policy's
// interval. The leader outlasts an outage of 6 s, whenever it begins.
func TestHolderRenewsSoonerAtTheSameLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newSimulation(t, managedPolicy())
		leader := startService(t, sim, "a")
		advance(time.Second)
		startService(t, sim, "b")
		startService(t, sim, "c")
		advance(time.Second)

		var before uint64
		sim.update(func() { before = sim.heartbeats.Revision })
		advance(5 * time.Minute)
		sim.update(func() { require.InDelta(t, 3*60, sim.heartbeats.Revision-before, 2) })

		for phase := time.Duration(0); phase < 5*time.Second; phase += 300 * time.Millisecond {
			leader.client.disconnect()
			advance(6 * time.Second)
			leader.client.reconnect()
			advance(15*time.Second + phase)
		}
		require.True(t, leader.isLeading())
		require.Len(t, leader.terms, 1)
	})
}
