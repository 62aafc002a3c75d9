package node

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"github.com/leadership-journal/journald/internal/backup"
	"github.com/leadership-journal/journald/internal/backup/segment"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/internal/nats/cluster"
	"github.com/leadership-journal/journald/policy"
)

// Restore restores the journal that a node with this configuration would use. The
// caller sets the options of r, and Restore its parts.
func Restore(ctx context.Context, c Config, r *backup.Restore) (sequence uint64, err error) {
	n := newNode(&c)
	if n.segments, err = OpenSegments(&c.Settings.Archive, c.Environment); err != nil {
		return 0, err
	}
	// An owner that has not marked its archive yet shows itself by uploads in two intervals.
	r.Lease = max(r.Lease, LongestLease(&c.Settings.Config), 2*time.Duration(c.Settings.Archive.Interval))
	return n.restore(ctx, r)
}

// drillStore is the size of a drill's NATS server, which gets no record.
const drillStore = 64 << 20

// Drill restores into an empty directory what [Restore] would restore. It only reads
// the archive, and uses nothing else of the configuration.
func Drill(ctx context.Context, c Config, r *backup.Restore, dir string) (err error) {
	store := blob.Dir(dir)
	if r.Source == nil {
		lower, err := openStore(&c.Settings.Archive, c.Environment)
		if err != nil {
			return err
		}
		store = blob.Overlay(lower, store)
	}
	c.Settings = Local("drill", filepath.Join(dir, "data"), drillStore)
	c.Settings.Retention.Keep = policy.Duration(time.Hour)
	n := newNode(&c)
	if n.segments, err = segment.New(store); err != nil {
		return err
	}
	r.IsDrill = true
	_, err = n.restore(ctx, r)
	return err
}

func (n *Node) restore(ctx context.Context, r *backup.Restore) (sequence uint64, err error) {
	options, err := n.streamOptions()
	if err != nil {
		return 0, err
	}
	r.Owner = n.newOwner()
	id, err := r.Prepare(ctx)
	if err != nil {
		return 0, err
	}
	options.Archive, options.Identity, options.BeforeCreate = n.segments, string(id), backup.CheckNoBuckets
	options.Retention, options.Importing, options.Restoring = true, true, true
	if r.Log, err = openJournal(ctx, options); err != nil {
		return 0, err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), StopTimeout)
		defer cancel()
		err = errors.Join(err, r.Log.Close(ctx))
	}()

	sequence, err = r.Run(ctx)
	if member, ok := r.Log.Server().(*cluster.Member); ok && err == nil {
		err = member.FinishImport(ctx)
	}
	return sequence, err
}

// LongestLease returns the longest lease that a configuration gives a managed leader.
func LongestLease(c *config.Config) time.Duration {
	lease := c.Defaults.Policy.Lease.Duration // `journald run` makes any new group a managed one
	for _, g := range c.Groups {
		if g.Policy.Election == policy.Managed {
			lease = max(lease, g.Policy.Lease.Duration)
		}
	}
	return time.Duration(lease)
}
