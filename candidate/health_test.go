package candidate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/health"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// testDisk is a disk that can become full. A health check looks at it.
type testDisk struct{ full atomic.Bool }

func newTestDisk() *testDisk { return &testDisk{} }

func (d *testDisk) setFull(full bool) { d.full.Store(full) }

func (d *testDisk) configure(c *Config, _ *Callbacks) {
	c.Checks = []health.Check{diskCheck(func(context.Context) error {
		if d.full.Load() {
			return errors.New("no space left on device")
		}
		return nil
	})}
}

func diskCheck(probe health.Probe) health.Check {
	return health.Check{Name: "disk", Period: 10 * time.Second, Deadline: 5 * time.Second, Probe: probe}
}

// A leader with a full disk yields after three failed checks. It is elected
// again only if no other candidate is left, and yields as soon as there is a
// fit one.
func TestLeaderWithAFullDiskYields(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim, disk := newSimulation(t, managedPolicy()), newTestDisk()
		a := startService(t, sim, "a", disk.configure)
		sim.waitFor(t, "a leads", isLedBy("a"))
		b := startService(t, sim, "b", newTestDisk().configure)
		sim.waitFor(t, "b is fit", isFit("b"))
		disk.setFull(true)
		start := time.Now()
		sim.waitFor(t, "b leads", isLedBy("b"))
		require.LessOrEqual(t, time.Since(start), 3*10*time.Second+time.Second)
		require.Contains(t, sim.recordsOf(t, "yield")[0].Event.Data.(*journal.Yield).Reason, "disk")

		b.stop()
		require.Len(t, sim.recordsOf(t, "yield"), 1, "no second handover while b stops")
		sim.waitFor(t, "a leads alone, with an alert", func(g *view.Group) bool {
			return isLedBy("a")(g) && slices.ContainsFunc(g.Components["web"].Alerts, func(a view.Alert) bool { return a.Name == "SoleUnhealthy" })
		})
		c := startService(t, sim, "c", newTestDisk().configure)
		sim.waitFor(t, "c leads", isLedBy("c"))
		require.True(t, c.isLeading())
		require.False(t, a.isLeading())
	})
}

// freezableDisk is a disk whose writes hang while it is frozen, even if their
// context ends.
type freezableDisk struct {
	mu     sync.Mutex
	thawed chan struct{} // closed while the disk is not frozen
}

func newFreezableDisk(t *testing.T) *freezableDisk {
	d := &freezableDisk{thawed: make(chan struct{})}
	close(d.thawed)
	t.Cleanup(d.thaw)
	return d
}

func (d *freezableDisk) write(context.Context) error {
	d.mu.Lock()
	thawed := d.thawed
	d.mu.Unlock()
	<-thawed
	return nil
}

func (d *freezableDisk) freeze() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.thawed = make(chan struct{})
}

func (d *freezableDisk) thaw() {
	d.mu.Lock()
	defer d.mu.Unlock()
	select {
	case <-d.thawed:
	default:
		close(d.thawed)
	}
}

// configure makes both the health check and the probe write to the disk.
func (d *freezableDisk) configure(c *Config, _ *Callbacks) {
	c.Checks = []health.Check{diskCheck(d.write)}
	c.Probe = d.write
}

// A leader's file system is frozen, as for a backup. It keeps its lease until
// there is a fit candidate.
func TestLeaderWithAFrozenDiskLeadsAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim, disk := newSimulation(t, managedPolicy()), newFreezableDisk(t)
		a := startService(t, sim, "a", disk.configure)
		sim.waitFor(t, "a leads", isLedBy("a"))
		disk.freeze()
		advance(10 * time.Minute)
		require.True(t, a.isLeading())
		require.Len(t, a.terms, 1, "the term was not interrupted")

		startService(t, sim, "b", newTestDisk().configure)
		sim.waitFor(t, "b is fit", isFit("b"))
		start := time.Now()
		sim.waitFor(t, "b leads", isLedBy("b"))
		require.Less(t, time.Since(start), time.Second)
		require.False(t, a.isLeading())
		require.Equal(t, "yielded", sim.recordsOf(t, "release")[0].Event.Data.(*journal.Release).Reason)
	})
}

// A candidate with a frozen disk loses its lease to another one. It leads again
// when no other is left, until there is a fit candidate.
func TestCandidateWithAFrozenDiskLeadsIfNoOtherIsLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim, disk := newSimulation(t, managedPolicy()), newFreezableDisk(t)
		a := startService(t, sim, "a", disk.configure)
		sim.waitFor(t, "a leads", isLedBy("a"))
		b := startService(t, sim, "b", newTestDisk().configure)
		sim.waitFor(t, "b is fit", isFit("b"))
		disk.freeze()
		sim.waitFor(t, "b leads", isLedBy("b"))
		advance(10 * time.Minute)
		require.False(t, a.isLeading())

		b.stop()
		start := time.Now()
		sim.waitFor(t, "a leads", isLedBy("a"))
		require.Less(t, time.Since(start), 15*time.Second)
		advance(10 * time.Minute)
		require.True(t, a.isLeading())
		require.Len(t, a.terms, 2)
		startService(t, sim, "c", newTestDisk().configure)
		sim.waitFor(t, "c leads", isLedBy("c"))
		require.False(t, a.isLeading())
	})
}

// Of a series of passing runs only the first is reported. Every failing one is.
func TestRepeatedPassingRunsAreNotReported(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim, disk := newSimulation(t, managedPolicy()), newTestDisk()
		startService(t, sim, "a", disk.configure)
		advance(10 * time.Minute)
		require.Len(t, sim.recordsOf(t, "health"), 1)
		disk.setFull(true)
		advance(25 * time.Second)
		disk.setFull(false)
		advance(10 * time.Minute)
		reports := sim.recordsOf(t, "health")
		last := reports[len(reports)-1].Event.Data.(*journal.Health)
		require.Equal(t, "pass", last.Status)
		for _, r := range reports[1 : len(reports)-1] {
			require.Equal(t, "fail", r.Event.Data.(*journal.Health).Status)
			require.Equal(t, "no space left on device", r.Event.Data.(*journal.Health).Reason)
		}
		require.Len(t, reports, 1+2+1)
		sim.readGroup(func(g *view.Group) { require.NotZero(t, sim.heartbeats.Keys["a"].Run) })
	})
}

// A candidate was disconnected for so long that the journal no longer knows its
// health. It reports the next run.
func TestHealthIsReportedAfterSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newSimulation(t, managedPolicy())
		a := startService(t, sim, "a", newTestDisk().configure)
		sim.waitFor(t, "a is fit", isFit("a"))
		a.client.disconnect()
		sim.waitFor(t, "a is silent", func(g *view.Group) bool { return g.Candidates["a"].Rank == "" })
		a.client.reconnect()
		sim.waitFor(t, "a is fit again", isFit("a"))
		sim.waitFor(t, "a leads again", func(g *view.Group) bool { return isLedBy("a")(g) && a.isLeading() })
	})
}

func TestLastingFailureOfAStandbyIsReportedRarely(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newSimulation(t, managedPolicy())
		startService(t, sim, "a")
		sim.waitFor(t, "a leads", isLedBy("a"))
		var fault atomic.Value
		fault.Store("")
		startService(t, sim, "b", func(c *Config, _ *Callbacks) {
			c.Checks = []health.Check{diskCheck(func(context.Context) error {
				if fault.Load() == "" {
					return nil
				}
				return fmt.Errorf("%s at %d", fault.Load(), time.Now().Unix())
			})}
		})
		advance(time.Minute) // its first run races with its join
		for _, step := range []struct {
			fault   string
			lasts   time.Duration
			records int
		}{
			{"no space left", time.Hour, 3 + 3}, // failureThreshold, and one in 15 minutes
			{"read-only", time.Minute, 1},
			{"", time.Minute, 1},
			{"read-only", time.Minute, 3},
		} {
			fault.Store(step.fault)
			before := sim.countRecords("health")
			advance(step.lasts)
			require.Equal(t, step.records, sim.countRecords("health")-before, step.fault)
			sim.update(func() {
				require.Equal(t, step.fault == "", sim.core.View().Group(group).Candidates["b"].Rank == "pass")
			})
		}
		require.Zero(t, sim.countRecords("stale"), "its heartbeats show that it is alive")
	})
}

// An event had to be sent twice. The next run is reported, since the journal
// may have lost earlier reports in the outage.
func TestHealthIsReportedAfterAFailedAppend(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newSimulation(t, managedPolicy())
		a := startService(t, sim, "a", newTestDisk().configure)
		sim.waitFor(t, "a leads", isLedBy("a"))
		require.Len(t, sim.recordsOf(t, "health"), 1)
		a.client.loseResponses()
		reconnect := time.AfterFunc(time.Second, a.client.reconnect)
		defer reconnect.Stop()
		require.NoError(t, a.lastTerm(t).Ready(t.Context(), true, ""))
		advance(30 * time.Second)
		require.Greater(t, len(sim.recordsOf(t, "health")), 1)
	})
}

// Only a renewal failed. The next run is reported, since the journal may have
// lost earlier reports.
func TestHealthIsReportedAfterAFailedRenewal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newSimulation(t, managedPolicy())
		a := startService(t, sim, "a", newTestDisk().configure)
		sim.waitFor(t, "a leads", isLedBy("a"))
		require.Len(t, sim.recordsOf(t, "health"), 1)
		advance(4 * time.Second)
		a.client.loseResponses()
		advance(2 * time.Second) // a renewal is due
		a.client.reconnect()
		advance(30 * time.Second)
		require.Len(t, sim.recordsOf(t, "health"), 2)
		require.Len(t, sim.recordsOf(t, "grant"), 1)
		require.True(t, a.isLeading())
	})
}

// No request failed, but the client's connection was restored. The next run is
// reported, since the journal may have lost earlier reports.
func TestHealthIsReportedAfterAReconnect(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sim := newSimulation(t, managedPolicy())
		a := startService(t, sim, "a", newTestDisk().configure)
		sim.waitFor(t, "a leads", isLedBy("a"))
		require.Len(t, sim.recordsOf(t, "health"), 1)
		a.client.disconnect()
		a.client.reconnect()
		advance(30 * time.Second)
		require.Len(t, sim.recordsOf(t, "health"), 2)
		require.True(t, a.isLeading())
	})
}
