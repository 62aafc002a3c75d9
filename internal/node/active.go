package node

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/view"
)

// WaitUntilActive waits until this instance acts, and the view has the groups of
// its first configuration. In a new journal they begin with their policies.
func (n *Node) WaitUntilActive(ctx context.Context) error {
	// It polls, since the projector can become active with no new record.
	for !n.Projector.Status().Active || n.lacksGroup() {
		if !sleep.For(ctx, 5*time.Millisecond) {
			return fmt.Errorf("wait until the instance is active: %w", context.Cause(ctx))
		}
	}
	return nil
}

func (n *Node) lacksGroup() (lacks bool) {
	n.Projector.Read(func(v *view.View) {
		lacks = slices.ContainsFunc(n.config.Settings.Groups, func(g config.Group) bool { return v.Group(g.Name) == nil })
	})
	return lacks
}
