// Package sdnotify reports the state of a service to systemd, by the protocol
// of sd_notify(3).
package sdnotify

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"strconv"
	"time"
)

const (
	sendTimeout = 5 * time.Second

	// checksPerTimeout is how often progress is checked within one watchdog
	// timeout. With several checks, a single one that sees no progress does
	// not get the service killed.
	checksPerTimeout = 4
)

// Notifier tells systemd when the service is ready and when it stops. If the
// unit sets WatchdogSec, systemd also expects regular keep-alive messages, and
// kills the service when they stop. Outside of systemd, a Notifier does
// nothing.
type Notifier struct {
	socket   string        // empty outside of systemd
	watchdog time.Duration // the unit's WatchdogSec, or 0 if it has none
	logger   *slog.Logger
}

// FromEnvironment returns a notifier for the variables that systemd has set.
func FromEnvironment(getenv func(string) string, logger *slog.Logger) *Notifier {
	n := &Notifier{socket: getenv("NOTIFY_SOCKET"), logger: logger}
	timeout, pid := getenv("WATCHDOG_USEC"), getenv("WATCHDOG_PID")
	forOtherProcess := pid != "" && pid != strconv.Itoa(os.Getpid())
	if timeout == "" || forOtherProcess {
		return n
	}

	var err error
	if n.watchdog, err = time.ParseDuration(timeout + "us"); err != nil {
		logger.Warn("ignoring an invalid WATCHDOG_USEC", "error", err)
	}
	return n
}

// Run reports that the service is ready and, when ctx ends, that it stops. In
// between it resets the watchdog as long as lastProgress advances, so that
// systemd restarts a service that hangs.
func (n *Notifier) Run(ctx context.Context, lastProgress func() time.Time) {
	n.notify(ctx, "READY=1")

	checks := time.Tick(n.watchdog / checksPerTimeout) // never fires without a watchdog
	var reported time.Time
	for {
		select {
		case <-ctx.Done():
			n.notify(ctx, "STOPPING=1")
			return
		case <-checks:
			if progress := lastProgress(); !progress.Equal(reported) {
				reported = progress
				n.notify(ctx, "WATCHDOG=1")
			}
		}
	}
}

// notify sends a state to systemd. A failure is only logged, because the
// process may have inherited NOTIFY_SOCKET from another service.
func (n *Notifier) notify(ctx context.Context, state string) {
	if n.socket == "" {
		return
	}
	if err := n.send(state); err != nil {
		n.logger.WarnContext(ctx, "notifying systemd failed", "state", state, "error", err)
	}
}

func (n *Notifier) send(state string) error {
	conn, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: n.socket, Net: "unixgram"})
	if err != nil {
		return err
	}
	if err = conn.SetDeadline(time.Now().Add(sendTimeout)); err == nil {
		_, err = io.WriteString(conn, state)
	}
	return errors.Join(err, conn.Close())
}
