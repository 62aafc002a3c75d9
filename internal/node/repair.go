package node

import (
	"context"

	"github.com/leadership-journal/journald/internal/nats/cluster"
)

// awaitHole ends the process if this member's copy has a hole, which its next start repairs.
func (n *Node) awaitHole(ctx context.Context) error {
	if member, ok := n.Log.Server().(*cluster.Member); ok {
		if err := member.AwaitHole(ctx); err != nil {
			return unreachable(err)
		}
	}
	<-ctx.Done()
	return nil
}

func (n *Node) watchRebuild(ctx context.Context) error {
	if n.config.Settings.Retention.IsOn() {
		n.Log.WatchRebuild(ctx, n.status.NoteRebuild)
	}
	<-ctx.Done()
	return nil
}

func (n *Node) adoptRebuild(ctx context.Context, lost string) (bool, error) {
	if !n.config.Settings.Retention.IsOn() {
		return false, nil
	}
	return n.Log.AdoptRebuild(ctx, lost)
}
