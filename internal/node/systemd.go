package node

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/internal/node/sdnotify"
)

// notifySystemd tells systemd that the server is ready and, when ctx ends, that
// it is stopping. Outside of systemd it only waits for ctx.
//
// In between it resets systemd's watchdog, but only while the projector (the
// loop that applies the journal's records) keeps running. If that loop hangs,
// the watchdog expires and systemd restarts the server.
//
// The result is always nil: a failed notification is only logged.
func (n *Node) notifySystemd(ctx context.Context) error {
	lastProgress := func() time.Time { return n.Projector.Status().Ticked }
	sdnotify.FromEnvironment(n.config.Environment, n.logger).Run(ctx, lastProgress)
	return nil
}
