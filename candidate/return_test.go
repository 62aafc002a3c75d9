package candidate

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/alive"
)

// switchedClient reaches one journal after another, and is refused while it has none.
type switchedClient struct {
	client.Client
	to atomic.Pointer[testClient]
}

func (c *switchedClient) configure(cfg *Config, _ *Callbacks) {
	c.to.Store(cfg.Client.(*testClient))
	c.Client, cfg.Client = cfg.Client, c
}

func (c *switchedClient) Append(ctx context.Context, events ...journal.Event) ([]client.Ack, error) {
	if to := c.to.Load(); to != nil {
		return to.Append(ctx, events...)
	}
	return nil, errConnection
}

func (c *switchedClient) Renew(ctx context.Context, key alive.Key, h alive.Heartbeat, revision uint64) (uint64, error) {
	if to := c.to.Load(); to != nil {
		return to.Renew(ctx, key, h, revision)
	}
	return 0, errConnection
}

func (c *switchedClient) Follow(ctx context.Context, name string, notify func(client.Standing) error) error {
	from := c.to.Load()
	return from.Follow(ctx, name, func(s client.Standing) error {
		if to := c.to.Load(); to != nil && to != from {
			return journal.ErrRestored
		}
		return notify(s)
	})
}

func TestLeaderWorksSoonAfterAnOutage(t *testing.T) {
	for outage := 20 * time.Second; outage < 22*time.Second; outage += 300 * time.Millisecond {
		synctest.Test(t, func(t *testing.T) {
			sim, link := newSimulation(t, managedPolicy()), &switchedClient{}
			a := startService(t, sim, "a", link.configure)
			advance(time.Second)
			link.to.Store(nil)
			sim.update(func() { sim.paused = true })
			advance(outage)
			require.False(t, a.isLeading())

			sim.update(func() { sim.paused = false; sim.loseBucket(); sim.replaceCore() })
			link.to.Store(a.client)
			advance(300 * time.Millisecond)
			require.True(t, a.isLeading())
		})
	}
}

func TestOnlyTheLeaderJoinsAnEmptyJournalAtOnce(t *testing.T) {
	for name, wait := range map[string]time.Duration{"a": 0, "b": 15 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			lost, empty := newSimulation(t, managedPolicy()), newSimulation(t, managedPolicy())
			links := map[string]*switchedClient{"a": {}, "b": {}}
			for _, name := range []string{"a", "b"} {
				startService(t, lost, name, links[name].configure)
				advance(time.Second)
			}
			began := time.Now()
			lost.update(func() { links[name].to.Store(&testClient{simulation: empty}) })
			empty.waitFor(t, "it joins", hasJoined(name))
			require.Equal(t, wait, time.Since(began))
		})
	}
}
