package candidate

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestHeartbeatRunNeedsAllChecksToPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim, disk := newSimulation(t, managedPolicy()), newTestDisk()
		disk.setFull(true)
		startService(t, sim, "a", disk.configure, func(c *Config, _ *Callbacks) {
			passing := diskCheck(func(context.Context) error { return nil })
			passing.Name = "other"
			c.Checks = append(c.Checks, passing)
		})
		lastRun := func() (run uint64) {
			sim.update(func() { run = sim.heartbeats.Keys["a"].Run })
			return run
		}

		advance(time.Minute)
		require.Zero(t, lastRun())
		disk.setFull(false)
		advance(time.Minute)
		require.NotZero(t, lastRun())
	})
}
