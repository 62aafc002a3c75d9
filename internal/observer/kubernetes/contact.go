package kubernetes

import (
	"context"
	"errors"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/kubeclient"
)

// acceptedAfter is how long a new watch without events must stay open before it
// is trusted. If the API server can't resume at the requested revision, it
// still opens the watch, but sends an error right away.
const acceptedAfter = time.Second

// contact tracks whether one watch of the API server is working and, if not,
// since when. Without it, a broken watch would look like a cluster in which no
// leader changes and no lock is renewed.
//
// An interruption goes through these calls:
//
//	watchFailed        the interruption begins
//	markMissed         only if the watch can't resume, and the objects are listed
//	watchOpened        events can arrive again
//	clearInterruption  the journal has caught up
//
// The goroutine of the watch updates it while others read it. mu guards all
// fields.
type contact struct {
	mu        sync.Mutex
	openedAt  time.Time // when the watch was opened; zero while there is none
	accepted  bool      // the watch has delivered an event
	lastEvent time.Time // arrival of the last event or list
	revision  uint64    // resourceVersion of that event or list
	lostAt    time.Time // start of the interruption; zero if there is none
	missed    bool      // changes since lostAt can't be recovered
	caughtUp  bool      // all changes during a restart of journald have arrived
}

// watchOpened notes that a watch was opened. The API server ends watches
// routinely, so the successor of one that ended normally counts as the same.
func (c *contact) watchOpened(at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.openedAt.IsZero() || c.missed {
		c.openedAt = at
		c.accepted = false
	}
}

// listReceived records that all objects were read.
func (c *contact) listReceived(revision uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.revision = revision
	c.lastEvent = time.Now()
}

func (c *contact) eventReceived(revision uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.accepted = true
	c.lastEvent = time.Now()
	c.revision = revision
}

// setCaughtUp notes whether the backlog from a restart of journald has arrived.
func (c *contact) setCaughtUp(done bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.caughtUp = done
}

// markMissed notes that changes were lost. If the watch seemed to be working,
// the interruption is dated back to its last event.
func (c *contact) markMissed() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lostAt.IsZero() && !c.openedAt.IsZero() {
		c.lostAt = c.lastEvent
	}
	c.missed = true
	c.caughtUp = false
}

// watchFailed notes a failure, and reports whether it ended a watch that had
// been open for at least acceptedAfter.
func (c *contact) watchFailed(err error, t kubeclient.Timeouts) (wasStable bool) {
	c.mu.Lock()
	defer c.mu.Unlock()

	wasOpen := !c.openedAt.IsZero()
	wasStable = wasOpen && time.Since(c.openedAt) >= acceptedAfter
	if wasOpen && c.lostAt.IsZero() {
		c.lostAt = time.Now()
		if isSilent(err) {
			// A dead connection is noticed only when a ping times out. Date the
			// interruption back by that long, but not past the last event.
			c.lostAt = c.lostAt.Add(-t.PingAfter - t.PingTimeout)
			if c.lastEvent.After(c.lostAt) {
				c.lostAt = c.lastEvent
			}
		}
	}
	c.openedAt = time.Time{}
	return wasStable
}

// isSilent reports whether a connection failed because nothing arrived.
func isSilent(err error) bool {
	var timeout net.Error
	if errors.As(err, &timeout) && timeout.Timeout() {
		return true
	}

	// net/http has no exported error for a failed HTTP/2 ping.
	return errors.Is(err, context.Canceled) ||
		strings.Contains(err.Error(), "client connection lost")
}

// lostFor returns the duration of the interruption so far, or 0 without one.
func (c *contact) lostFor() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lostAt.IsZero() {
		return 0
	}
	return time.Since(c.lostAt)
}

// isObserving reports whether the watch is open, accepted and caught up.
func (c *contact) isObserving() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.caughtUp || c.openedAt.IsZero() {
		return false
	}
	return c.accepted || time.Since(c.openedAt) >= acceptedAfter
}

// interruption returns the start of the interruption, and whether changes since
// then are missing.
func (c *contact) interruption() (since time.Time, missed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lostAt, c.missed
}

// clearInterruption forgets the interruption, unless the watch has failed
// again.
func (c *contact) clearInterruption() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.openedAt.IsZero() {
		c.lostAt = time.Time{}
		c.missed = false
	}
}
