package candidate

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/witness"
	"github.com/leadership-journal/journald/journal"
)

func TestRestartReportsAStopDuringAnOutage(t *testing.T) {
	for reason, outage := range map[string]time.Duration{"shutdown": 0, "lost": 81 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			p := managedPolicy()
			p.Lease.Duration *= 8
			sim := newSimulation(t, p)
			witnessed := func(c *Config, _ *Callbacks) { c.Incarnation = "" }
			a := startService(t, sim, "a", witnessed)
			sim.waitFor(t, "a leads", isLedBy("a"))
			a.client.disconnect()
			advance(outage)
			proof, _ := witness.CheckTrace("candidate " + sim.incarnationOf("a"))
			require.Nil(t, proof, "it may lead again")
			stopped := time.Now()
			a.stop()

			a = startService(t, sim, "a", witnessed)
			advance(time.Second)
			require.True(t, a.isLeading())
			release := sim.recordsOf(t, "release")[0].Event
			require.Equal(t, reason, release.Data.(*journal.Release).Reason)
			require.WithinDuration(t, stopped, release.Time, time.Second)

			a.stop()
			_, exists := witness.CheckTrace("candidate " + sim.incarnationOf("a"))
			require.False(t, exists, "journald knows of this stop")
		})
	}
}
