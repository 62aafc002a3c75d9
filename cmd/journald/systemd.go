package main

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/internal/sdnotify"
)

// notifySystemd reports the state of the server to systemd until ctx ends. The
// watchdog follows the projector's loop, as /livez does.
func (n *node) notifySystemd(ctx context.Context) error {
	sdnotify.FromEnvironment(n.env, n.logger).Run(ctx, func() time.Time {
		return n.projector.Status().Ticked
	})
	return nil
}
