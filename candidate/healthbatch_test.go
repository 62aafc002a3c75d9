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
)

// batchCounter counts the appends without events, and those with several.
type batchCounter struct {
	client.Client
	isDown         atomic.Bool
	empty, several atomic.Int32
}

func (c *batchCounter) Append(ctx context.Context, events ...journal.Event) ([]client.Ack, error) {
	switch {
	case c.isDown.Load():
		return nil, errConnection
	case len(events) == 0:
		c.empty.Add(1)
	case len(events) > 1:
		c.several.Add(1)
	}
	return c.Client.Append(ctx, events...)
}

func TestReportsOfAnOutageAreOneBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim, disk, batches := newSimulation(t, managedPolicy()), newTestDisk(), &batchCounter{}
		startService(t, sim, "a", disk.configure, func(c *Config, _ *Callbacks) { batches.Client, c.Client = c.Client, batches })
		sim.waitFor(t, "a leads", isLedBy("a"))

		batches.isDown.Store(true)
		disk.setFull(true)
		advance(35 * time.Second)
		batches.isDown.Store(false)
		advance(time.Minute)
		require.EqualValues(t, 1, batches.several.Load())
		require.Zero(t, batches.empty.Load())
	})
}
