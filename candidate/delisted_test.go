package candidate

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/policy"
)

func TestDelistedCandidateJoinsAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newSimulation(t, managedPolicy())
		sim.update(func() {
			sim.core.DelistAfter = policy.Duration(5 * time.Minute)
			sim.check(sim.core.TakeOver(newID(), time.Now()))
		})
		a := startService(t, sim, "a")
		sim.waitFor(t, "a leads", isLedBy("a"))
		var network *testClient
		startService(t, sim, "b", func(c *Config, _ *Callbacks) { network = c.Client.(*testClient) })
		advance(10 * time.Minute)
		require.Zero(t, sim.countRecords("forget"), "heartbeats keep it")

		network.disconnect()
		advance(5 * time.Minute)
		require.Equal(t, 1, sim.countRecords("forget"))
		network.reconnect()
		advance(time.Minute)
		a.stop()
		sim.waitFor(t, "b leads", isLedBy("b"))
	})
}
