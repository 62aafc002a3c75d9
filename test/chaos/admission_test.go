//go:build chaos

package chaos_test

import (
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"
)

// Starved servers lose leases without any fault, and two processors of one machine carry twice
// as many scenarios as those of another. So a scenario starts only while the others leave room.
const (
	maxLoad    = 0.45
	loadWindow = 8 * time.Second // also the time in which a scenario gets going
)

var machine admission

type admission struct {
	turn    sync.Mutex
	running atomic.Int32
}

// admit waits until the scenario of a test may start.
func (a *admission) admit(t *testing.T) {
	a.turn.Lock()
	defer a.turn.Unlock()
	for load := 1.0; a.running.Load() > 0 && load > maxLoad; {
		busy, spare := processorTimes(t)
		<-time.After(loadWindow)
		busyNow, spareNow := processorTimes(t)
		load = (busyNow - busy) / (busyNow - busy + spareNow - spare)
	}
	a.running.Add(1)
	t.Cleanup(func() { a.running.Add(-1) })
}

// processorTimes counts the time of nice processes as spare, since they give way.
func processorTimes(t *testing.T) (busy, spare float64) {
	proc, err := procfs.NewDefaultFS()
	require.NoError(t, err)
	stat, err := proc.Stat()
	require.NoError(t, err)
	c := stat.CPUTotal
	return c.User + c.System + c.IRQ + c.SoftIRQ, c.Idle + c.Iowait + c.Nice
}
