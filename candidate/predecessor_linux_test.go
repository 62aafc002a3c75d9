package candidate

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/witness"
)

// The trace's time would be that of the process, which runs on while it tries to release the term.
func TestTraceEndsWithTheLease(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newSimulation(t, managedPolicy())
		a := startService(t, sim, "a", func(c *Config, _ *Callbacks) { c.Incarnation = "" })
		sim.waitFor(t, "a leads", isLedBy("a"))
		trace := "candidate " + sim.incarnationOf("a")
		_, exists := witness.CheckTrace(trace)
		require.True(t, exists)

		a.client.disconnect()
		advance(12 * time.Second)
		require.False(t, a.isLeading())
		_, exists = witness.CheckTrace(trace)
		require.False(t, exists)
	})
}
