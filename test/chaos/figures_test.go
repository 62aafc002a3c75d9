//go:build chaos

package chaos_test

import (
	"fmt"
	"sync"
	"time"
)

// figures describe the availability during an episode. Each duration is the
// longest one.
type figures struct {
	lost      int           // terms of healthy leaders that ended
	failovers int           // healthy leaders that were followed by another worker
	moved     int           // terms of pinned candidates that began
	noWrite   time.Duration // between two acknowledged writes, through any member
	noRenewal time.Duration // from a healthy leader's attempt to renew, to its next success
	noLeader  time.Duration // between two terms of a healthy component
	recovery  time.Duration // from the start of the member that makes a majority, to full service
	stale     time.Duration // from the beginning of a term, to a request that got the leader before

	// Times are not to be trusted if the machine itself was slow.
	lateTimer, slowSync time.Duration
}

func (f *figures) add(g figures) {
	f.lost += g.lost
	f.failovers += g.failovers
	f.moved += g.moved
	f.noWrite = max(f.noWrite, g.noWrite)
	f.noRenewal = max(f.noRenewal, g.noRenewal)
	f.noLeader = max(f.noLeader, g.noLeader)
	f.recovery = max(f.recovery, g.recovery)
	f.stale = max(f.stale, g.stale)
	f.lateTimer = max(f.lateTimer, g.lateTimer)
	f.slowSync = max(f.slowSync, g.slowSync)
}

func (f figures) String() string {
	return fmt.Sprintf("lost=%d failovers=%d noWrite=%.1fs noRenewal=%.1fs noLeader=%.1fs recovery=%.1fs stale=%.1fs moved=%d"+
		" | lateTimer=%.2fs slowSync=%.2fs",
		f.lost, f.failovers, f.noWrite.Seconds(), f.noRenewal.Seconds(), f.noLeader.Seconds(), f.recovery.Seconds(), f.stale.Seconds(),
		f.moved, f.lateTimer.Seconds(), f.slowSync.Seconds())
}

// meter collects the figures of the current episode from all goroutines.
type meter struct {
	mu        sync.Mutex
	figures   figures
	lastWrite time.Time
}

func (m *meter) note(f figures) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.figures.add(f)
}

func (m *meter) noteWrite() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.figures.add(figures{noWrite: time.Since(m.lastWrite)})
	m.lastWrite = time.Now()
}

func (m *meter) wroteAfter(t time.Time) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.lastWrite.After(t)
}

// reset keeps the count of lost terms, so that one between two episodes counts.
func (m *meter) reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.figures = figures{lost: m.figures.lost}
}

// take returns the figures so far, and begins anew.
func (m *meter) take() (f figures) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f, m.figures = m.figures, figures{}
	f.add(figures{noWrite: time.Since(m.lastWrite)})
	return f
}

// watchMachine measures late timers and slow syncs.
func (c *cluster) watchMachine() {
	c.every(0, func() {
		due := time.Now().Add(50 * time.Millisecond)
		c.pause(time.Until(due))
		c.meter.note(figures{lateTimer: time.Since(due)})
	})

	probe := c.openLog("sync")
	c.every(time.Second, func() {
		began := time.Now()
		if _, err := probe.WriteString("."); err != nil || probe.Sync() != nil {
			c.failf("%s can't be written", probe.Name())
		}
		c.meter.note(figures{slowSync: time.Since(began)})
	})
}
