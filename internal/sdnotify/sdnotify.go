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

	// checksPerTimeout leaves room for checks that see no progress.
	checksPerTimeout = 4
)

// Notifier sends notifications. Outside of systemd it does nothing.
type Notifier struct {
	socket   string
	watchdog time.Duration // 0: disabled
	logger   *slog.Logger
}

// FromEnvironment returns a notifier for the variables that systemd has set.
func FromEnvironment(getenv func(string) string, logger *slog.Logger) *Notifier {
	n := &Notifier{socket: getenv("NOTIFY_SOCKET"), logger: logger}
	timeout, pid := getenv("WATCHDOG_USEC"), getenv("WATCHDOG_PID")
	if timeout == "" || pid != "" && pid != strconv.Itoa(os.Getpid()) {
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
	checks := time.Tick(n.watchdog / checksPerTimeout) // nil if disabled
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

// notify only logs an error: the socket may be inherited from another service.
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
