package candidate

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
)

// slowClient takes 10 ms for a request, and refuses those with the component "bad".
type slowClient struct {
	client.Client
	requests atomic.Int32
}

func (c *slowClient) Append(ctx context.Context, events ...journal.Event) (acks []client.Ack, err error) {
	c.requests.Add(1)
	sleep.For(ctx, 10*time.Millisecond)
	if slices.ContainsFunc(events, func(e journal.Event) bool { return e.Component == "bad" }) {
		return nil, journal.ErrInvalid
	}
	for _, e := range events {
		acks = append(acks, client.Ack{Reason: e.Component})
	}
	return acks, nil
}

// appendAll returns the reason in each event's acknowledgement, or its error.
func appendAll(ctx context.Context, b *bundler, components []string) []string {
	results := make([]string, len(components))
	var callers sync.WaitGroup
	for i, component := range components {
		callers.Go(func() {
			if acks, err := b.append(ctx, ctx, journal.Event{Component: component}); err != nil {
				results[i] = err.Error()
			} else {
				results[i] = acks[0].Reason
			}
		})
		synctest.Wait()
	}
	callers.Wait()
	return results
}

func manyComponents(n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprint("c", i))
	}
	return names
}

func TestLargeCandidateSendsOnlyBundles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, components := &slowClient{}, manyComponents(400)
		require.Equal(t, components, appendAll(t.Context(), &bundler{client: c, gathers: true}, components))
		require.EqualValues(t, 1, c.requests.Load())
	})
}

func TestManyEventsShareRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, components := &slowClient{}, manyComponents(1000)
		require.Equal(t, components, appendAll(t.Context(), &bundler{client: c}, components))
		require.EqualValues(t, maxSingleRequests+3, c.requests.Load())
	})
}

func TestRefusedEventFailsNoOtherOfItsBundle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		results := appendAll(t.Context(), &bundler{client: &slowClient{}}, append(manyComponents(10), "bad"))
		require.Equal(t, append(manyComponents(10), journal.ErrInvalid.Error()), results)
	})
}

func TestShutdownEndsAllTermsWithOneLeave(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newSimulation(t, managedPolicy())
		a := startService(t, sim, "a", func(c *Config, callbacks *Callbacks) {
			c.Components = manyComponents(10)
			callbacks.OnGranted = func(work context.Context, _ *Term) error {
				<-work.Done()
				return nil
			}
		})
		advance(time.Second)
		require.Equal(t, 10, sim.countRecords("confirm"))
		a.stop()
		require.Zero(t, sim.countRecords("release"))
		require.Equal(t, 1, sim.countRecords("leave"))
	})
}

func TestShutdownWaitsForManyTermsButNotForOneSlowOne(t *testing.T) {
	const terms = 200
	for slow, releases := range map[int32]int{terms - 1: 0, 1: terms - 1} {
		synctest.Test(t, func(t *testing.T) {
			sim := newSimulation(t, managedPolicy())
			var stopping atomic.Int32
			a := startService(t, sim, "a", func(c *Config, callbacks *Callbacks) {
				c.Components = manyComponents(terms)
				callbacks.OnGranted = func(work context.Context, _ *Term) error {
					if <-work.Done(); stopping.Add(1) <= slow {
						sleep.For(t.Context(), leaveWithin+leaveWithin/2)
					}
					return nil
				}
			})
			advance(time.Second)
			require.Equal(t, terms, sim.countRecords("confirm"))
			a.stop()
			require.Equal(t, releases, sim.countRecords("release"))
		})
	}
}
