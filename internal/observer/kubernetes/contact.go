package kubernetes

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/leadership-journal/journald/internal/lib/errtext"
	"github.com/leadership-journal/journald/internal/wire/kubeclient"
)

// minStableWatchAge is how long a new watch without events must stay open
// before it is trusted. If the API server can't resume at the requested
// revision, it still opens the watch, but sends an error right away.
const minStableWatchAge = time.Second

// watchHealth tracks whether one watch of the API server is working and, if
// not, since when. Without it, a broken watch would look like a cluster in
// which no leader changes and no lock is renewed.
//
// An interruption goes through these calls:
//
//	watchFailed        the interruption begins
//	markChangesMissed         only if the watch can't resume, and the objects are listed
//	watchOpened        events can arrive again
//	clearInterruption  the journal has caught up
//
// The goroutine of the watch updates it while others read it. mu guards all
// fields.
type watchHealth struct {
	mu                sync.Mutex
	openedAt          time.Time // when the watch was opened; zero while there is none
	hasDeliveredEvent bool      // the watch has delivered an event
	lastEventAt       time.Time // arrival of the last event or list
	revision          uint64    // resourceVersion of that event or list
	interruptedAt     time.Time // start of the interruption; zero if there is none
	changesMissed     bool      // changes since interruptedAt can't be recovered
	failure           string    // cause of the last failure, until a watch is opened
	caughtUp          bool      // all changes during a restart of journald have arrived
}

// watchOpened notes that a watch was opened. The API server ends watches
// routinely, so the successor of one that ended normally counts as the same.
func (c *watchHealth) watchOpened(at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failure = ""
	if c.openedAt.IsZero() || c.changesMissed {
		c.openedAt = at
		c.hasDeliveredEvent = false
	}
}

// listReceived records that all objects were read.
func (c *watchHealth) listReceived(revision uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.revision = revision
	c.lastEventAt = time.Now()
}

func (c *watchHealth) eventReceived(revision uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hasDeliveredEvent = true
	c.lastEventAt = time.Now()
	c.revision = revision
}

// setCaughtUp notes whether the backlog from a restart of journald has arrived.
func (c *watchHealth) setCaughtUp(done bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.caughtUp = done
}

// markChangesMissed notes that changes were lost. If the watch seemed to be
// working, the interruption is dated back to its last event.
func (c *watchHealth) markChangesMissed() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.interruptedAt.IsZero() && !c.openedAt.IsZero() {
		c.interruptedAt = c.lastEventAt
	}
	c.changesMissed = true
	c.caughtUp = false
}

// markTimesUnknown keeps the present interruption in the journal, although the watch
// has recovered its changes.
func (c *watchHealth) markTimesUnknown() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.changesMissed = c.changesMissed || !c.interruptedAt.IsZero()
}

// watchFailed notes that a list or a watch has failed.
func (c *watchHealth) watchFailed(err error, t kubeclient.Timeouts) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.failure = describeFailure(err)
	wasOpen := !c.openedAt.IsZero()
	if wasOpen && c.interruptedAt.IsZero() {
		c.interruptedAt = time.Now()
		if isConnectionTimeout(err) {
			// A dead connection is noticed only when a ping times out. Date the
			// interruption back by that long, but not past the last event.
			c.interruptedAt = c.interruptedAt.Add(-t.PingAfter - t.PingTimeout)
			if c.lastEventAt.After(c.interruptedAt) {
				c.interruptedAt = c.lastEventAt
			}
		}
	}
	c.openedAt = time.Time{}
}

func (c *watchHealth) failureText() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.failure
}

// describeFailure returns the cause of a failure without the server's address.
func describeFailure(err error) string {
	switch {
	case apierrors.IsUnauthorized(err):
		return "the API server refuses the credentials"
	case apierrors.IsForbidden(err):
		return "a right is missing; `journald observe rights` prints the needed ones"
	}
	if status, ok := errors.AsType[*apierrors.StatusError](err); ok {
		return fmt.Sprintf("the API server answers %d: %.200s", status.ErrStatus.Code, status.ErrStatus.Message)
	}
	return "the API server can't be read: " + errtext.WithoutAddress(err)
}

// isConnectionTimeout reports whether a connection failed because nothing
// arrived.
func isConnectionTimeout(err error) bool {
	var timeout net.Error
	if errors.As(err, &timeout) && timeout.Timeout() {
		return true
	}

	// net/http has no exported error for a failed HTTP/2 ping.
	return errors.Is(err, context.Canceled) ||
		strings.Contains(err.Error(), "client connection lost")
}

// interruptionDuration returns the duration of the interruption so far, or 0
// without one.
func (c *watchHealth) interruptionDuration() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.interruptedAt.IsZero() {
		return 0
	}
	return time.Since(c.interruptedAt)
}

// isObserving reports whether the watch is open, accepted and caught up.
func (c *watchHealth) isObserving() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.caughtUp || c.openedAt.IsZero() {
		return false
	}
	return c.hasDeliveredEvent || time.Since(c.openedAt) >= minStableWatchAge
}

// interruption returns the start of the interruption, and whether changes since
// then are missing.
func (c *watchHealth) interruption() (since time.Time, missed bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.interruptedAt, c.changesMissed
}

// clearInterruption forgets the interruption, unless the watch has failed
// again.
func (c *watchHealth) clearInterruption() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.openedAt.IsZero() {
		c.interruptedAt = time.Time{}
		c.changesMissed = false
	}
}
