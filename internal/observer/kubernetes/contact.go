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

// acceptedAfter is the time after which an open watch counts as accepted, if it
// has no event. The API server reports at once if it can't continue at the
// revision.
const acceptedAfter = time.Second

// contact is the state of a feed's connection to the API server.
type contact struct {
	mu        sync.Mutex
	openedAt  time.Time // time since which there is a watch; zero: there is none
	accepted  bool      // the watch has an event
	lastEvent time.Time
	revision  uint64    // of the last event
	lostAt    time.Time // start of the interruption; zero: there is none
	missed    bool      // changes since lostAt are missing
	caughtUp  bool      // all changes during a restart of journald have arrived
}

// open records that a watch was opened. If the last one has ended normally, it
// continues that one.
func (c *contact) open(at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.openedAt.IsZero() || c.missed {
		c.openedAt, c.accepted = at, false
	}
}

// load records that all objects were read.
func (c *contact) load(revision uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.revision, c.lastEvent = revision, time.Now()
}

func (c *contact) event(revision uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.accepted, c.lastEvent, c.revision = true, time.Now(), revision
}

// catchUp records whether all changes during a restart of journald have arrived.
func (c *contact) catchUp(done bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.caughtUp = done
}

// miss records that changes since the start of the interruption are missing.
func (c *contact) miss() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lostAt.IsZero() && !c.openedAt.IsZero() {
		c.lostAt = c.lastEvent
	}
	c.missed, c.caughtUp = true, false
}

// lose records the end of a watch. It reports whether there was one. A dead
// connection is noticed late, so the interruption has begun with the last event.
func (c *contact) lose(err error, t kubeclient.Timeouts) (wasOpen bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	wasOpen = !c.openedAt.IsZero()
	if wasOpen && c.lostAt.IsZero() {
		c.lostAt = time.Now()
		if isSilent(err) {
			c.lostAt = c.lostAt.Add(-t.PingAfter - t.PingTimeout)
			if c.lastEvent.After(c.lostAt) {
				c.lostAt = c.lastEvent
			}
		}
	}
	c.openedAt = time.Time{}
	return wasOpen
}

// isSilent reports whether a connection failed because nothing arrived.
func isSilent(err error) bool {
	var timeout net.Error
	return errors.As(err, &timeout) && timeout.Timeout() || errors.Is(err, context.Canceled) ||
		strings.Contains(err.Error(), "client connection lost") // net/http has no exported error for it
}

// lostFor returns the time since the start of the interruption.
func (c *contact) lostFor() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.lostAt.IsZero() {
		return 0
	}
	return time.Since(c.lostAt)
}

// observing returns the time since which the objects are being observed. It is
// zero if they are not.
func (c *contact) observing() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.caughtUp || !c.accepted && time.Since(c.openedAt) < acceptedAfter {
		return time.Time{}
	}
	return c.openedAt
}

// interruption returns the start of the interruption, and whether changes since
// then are missing.
func (c *contact) interruption() (since time.Time, missed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lostAt, c.missed
}

// restore ends the interruption, after it was recorded.
func (c *contact) restore() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.openedAt.IsZero() {
		c.lostAt, c.missed = time.Time{}, false
	}
}
