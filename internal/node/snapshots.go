package node

import (
	"context"
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/nats/storesize"
	"github.com/leadership-journal/journald/internal/snapshot"
	"github.com/leadership-journal/journald/view"
)

// snapshotTimeout is the maximum time for reading a snapshot at the start.
const snapshotTimeout = 30 * time.Second

// resizeTimeout is short, since journald works with any limit of the snapshots.
const resizeTimeout = 5 * time.Second

// openSnapshots opens the snapshot store, and returns the state in the newest
// usable snapshot. The server then has to replay only the records after it.
//
// Snapshots merely speed up the start. If none can be read, openSnapshots returns
// nil and no error, and the same state is rebuilt from the first record.
func (n *Node) openSnapshots(ctx context.Context, replicas int) (restored *view.View, err error) {
	info, err := n.Log.Info(ctx)
	if err != nil {
		return nil, unreachable(fmt.Errorf("read the journal: %w", err))
	}

	// Snapshots may use a fixed fraction of the journal's size limit.
	maxBytes := max(int64(info.MaxBytes)/storesize.SnapshotShare, 1) //nolint:gosec // was an int64
	var older snapshot.Older
	if n.segments != nil {
		older = archived{n.segments, n.Log}
	}
	n.Snapshots, err = snapshot.New(n.Log.JetStream(), snapshot.Options{
		Older:    older,
		Identity: n.Log.Identity(),
		Records:  n.Log,
		Replicas: replicas,
		Logger:   n.logger,
		MaxBytes: maxBytes,
	})
	if err != nil {
		return nil, err
	}

	if err := n.finishResize(ctx); err != nil {
		n.logger.WarnContext(ctx, "the snapshots keep their size limit until the next start", "error", err)
	}

	ctx, cancel := context.WithTimeout(ctx, snapshotTimeout)
	defer cancel()

	anySnapshot := func(snapshot.Snapshot) bool { return true }
	restored, err = n.Snapshots.View(ctx, anySnapshot)
	if err != nil {
		n.logger.ErrorContext(ctx, "no snapshot is readable, reading the whole journal", "error", err)
		return nil, nil
	}
	if restored.Sequence() > 0 {
		n.logger.InfoContext(ctx, "starting from a snapshot", "sequence", restored.Sequence())
	}
	return restored, nil
}

// finishResize lets the snapshots' limit follow that of the journal. Only then do the streams fit into a lower nats.maxStore.
func (n *Node) finishResize(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, resizeTimeout)
	defer cancel()
	if err := n.Snapshots.Resize(ctx); err != nil {
		return err
	}
	if embedded, ok := n.Log.Server().(interface{ SaveLowerStore(context.Context) error }); ok {
		return embedded.SaveLowerStore(ctx)
	}
	return nil
}

// newKeeper returns the background task that stores snapshots and signed
// checkpoints. Of the instances that share a journal, the active one does this.
func (n *Node) newKeeper() (*snapshot.Keeper, error) {
	return snapshot.NewKeeper(snapshot.KeeperOptions{
		Store:  n.Snapshots,
		Log:    n.Log,
		Sealer: n.seals.sealer,
		Logger: n.logger,
		Active: func() bool { return n.Projector.Status().Active },
		Newest: func() bool { return n.Projector.Status().Newest },
	})
}
