package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/leadership-journal/journald/archive/ledger"
	"github.com/leadership-journal/journald/config"
	"github.com/leadership-journal/journald/internal/backup"
	"github.com/leadership-journal/journald/internal/backup/segment"
	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/nats/cluster"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/stream"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/view"
)

// listTimeout is the time for which a start waits for the archive.
const listTimeout = 5 * time.Second

// archived is the part of the journal before the cut, for its seals and snapshots.
type archived struct {
	*segment.Archive
	log *stream.Log
}

func (a archived) LastCut() uint64 { return a.log.LastCut() }

func (a archived) AskLastCut(ctx context.Context) (uint64, error) {
	_, err := a.log.Info(ctx)
	return a.log.LastCut(), err
}

// OpenSegments returns the archive at a location. It sends no request.
func OpenSegments(c *config.Archive, environment func(string) string) (*segment.Archive, error) {
	store, err := blob.Open(c.Location, blob.S3Options{
		Endpoint: c.Endpoint, Region: c.Region, CA: c.CA,
		Credentials: c.Credentials, CloudIdentity: c.CloudIdentity, Environment: environment,
	})
	if err != nil {
		return nil, misconfigured(fmt.Errorf("archive: %w", err))
	}
	return segment.New(store)
}

// useArchive adds the archive to the options of the journal, if there is one.
func (n *Node) useArchive(o *stream.Options) (err error) {
	if !n.effective.Archive.IsOn() {
		return nil
	}
	n.segments, err = OpenSegments(&n.effective.Archive, n.config.Environment)
	o.Archive, o.Retention, o.Guard = n.segments, n.effective.Retention.IsOn(), n
	return err
}

// MayCreateJournal returns an error unless the archive is known to be empty.
func (n *Node) MayCreateJournal(ctx context.Context) error {
	if err := n.segments.Refresh(ctx); err != nil {
		return fmt.Errorf("the archive may have it, and can't be read: %w", err)
	}
	if last := max(n.segments.Last(), n.segments.AcceptedLoss()); last > 0 {
		return fmt.Errorf("the archive has its records up to %d, and a new one would assign their epochs again; "+
			"run `journald restore`, or set another archive.location for a new journal", last)
	}
	return nil
}

// checkArchive refuses a journal that ends before its archive, as an old copy of the
// data directory does. An archive that is away does not prevent the start.
func (n *Node) checkArchive(ctx context.Context) error {
	if n.segments == nil {
		return nil
	}
	listCtx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	if err := cmp.Or(n.segments.Refresh(listCtx), n.segments.RefreshSnapshots(listCtx)); err != nil {
		n.logger.WarnContext(ctx, "starting without the archive", "error", err)
	}

	// A new leader of the stream may need a moment for the newest records.
	for start := time.Now(); ; sleep.For(ctx, listTimeout/20) {
		last, err := n.Log.Last(ctx)
		if err != nil {
			return unreachable(fmt.Errorf("read the journal: %w", err))
		}
		if last >= n.segments.Last() {
			break
		}
		if n.Log.Replicas() == 1 || time.Since(start) > listTimeout {
			return unreachable(fmt.Errorf("%w: it ends with record %d, and its archive with %d, so it would assign epochs again; "+
				"run `journald restore` with an empty data directory, or check archive.location", journal.ErrHole, last, n.segments.Last()))
		}
	}

	// A client that folds the records itself could follow neither a cut nor a restore.
	if n.effective.NATS.Embedded || n.effective.Retention.IsOn() {
		if err := n.Log.RedirectAllClients(ctx); err != nil {
			return unreachable(err)
		}
	}
	return nil
}

// newBackup returns the task that writes the archive, or nil without one.
func (n *Node) newBackup() *backup.Backup {
	if n.segments == nil {
		return nil
	}
	options := backup.Options{
		Archive: n.segments, Log: n.Log, Snapshots: n.Archive, Seals: n.seals.store, Key: n.seals.signingKey,
		Interval:   time.Duration(n.effective.Archive.Interval),
		Keep:       time.Duration(n.effective.Retention.Keep),
		Now:        time.Now,
		Active:     func() bool { return n.Projector.Status().Active },
		Unprepared: func() []string { return n.status.UnpreparedForRetention() },
		Place: func(p replay.Position) replay.Position {
			n.Projector.Read(func(v *view.View) { p = p.In(v) })
			return p
		},
		Absent: func() []string {
			if n.effective.NATS.Embedded {
				return nil // the gateway refuses them
			}
			return n.Projector.AbsentOldClients(time.Hour)
		},
		Logger: n.logger,
	}
	if n.config.AdjustBackup != nil {
		n.config.AdjustBackup(&options)
	}
	return backup.New(options)
}

// Restore restores the journal that a node with this configuration would use. Of
// r the caller sets Source, Lease and Announce.
func Restore(ctx context.Context, c Config, r backup.Restore) (sequence uint64, err error) {
	n := newNode(&c)
	options, err := n.streamOptions()
	if err == nil {
		err = n.useArchive(&options)
	}
	if err != nil {
		return 0, err
	}
	options.Importing, options.Restoring = true, true
	if r.Log, err = openJournal(ctx, options); err != nil {
		return 0, err
	}
	defer func() {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), StopTimeout)
		defer cancel()
		err = errors.Join(err, r.Log.Close(ctx))
	}()

	r.Archive, r.Instance, r.Logger = n.segments, c.Settings.Instance, c.Logger
	if r.Key, err = ledger.LoadKey(c.Settings.SealKey(), r.Instance); err != nil {
		return 0, misconfigured(err)
	}
	// `journald run` may have made any new group a managed one since the backup.
	r.Lease = max(r.Lease, time.Duration(c.Settings.Defaults.Policy.Lease.Duration))
	for _, g := range c.Settings.Groups {
		if g.Policy.Election == policy.Managed {
			r.Lease = max(r.Lease, time.Duration(g.Policy.Lease.Duration))
		}
	}
	// In two intervals a journald that still runs shows itself in the archive.
	r.Lease = max(r.Lease, 2*time.Duration(c.Settings.Archive.Interval))

	sequence, err = r.Run(ctx)
	if member, ok := r.Log.Server().(*cluster.Member); ok && err == nil {
		err = member.FinishImport(ctx)
	}
	return sequence, err
}

// forgetAfter lets the view forget once retention has begun, since no client folds its group from then on.
func (n *Node) forgetAfter(configured time.Duration) func() time.Duration {
	return func() time.Duration {
		if !n.Log.HasRetention() {
			return 0
		}
		return configured
	}
}
