package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/leadership-journal/journald/internal/backup/segment"
	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/internal/snapshot"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

const (
	// snapshotInterval is the time after which new records get a snapshot in the archive.
	// So a restore needs no object that is much older than the last record.
	snapshotInterval = 24 * time.Hour

	// manyTails is far more than a store keeps that allows deletions.
	manyTails = 20_000
)

// checkMounted refuses a location that ends before the live journal begins. Nothing
// tells it from a share that is not mounted, except an operator.
func checkMounted(a *segment.Archive, cut uint64) error {
	if last := a.Last(); max(last, a.AcceptedLoss()) < cut {
		return fmt.Errorf("the segments from record %d on are missing: check archive.location, and that its share is mounted; "+
			"only if they are gone for good, run `journald accept-loss %d --start-over`", last+1, cut)
	}
	return nil
}

// checkListing reports what needs an operator, but stops no upload.
func (b *Backup) checkListing() error {
	a := b.opts.Archive
	if err := cmp.Or(checkMounted(a, b.opts.Log.LastCut()), b.withRemedy(a.Missing(a.AcceptedLoss(), a.Last()))); err != nil {
		return err
	}
	if n := a.Tails(); n > manyTails {
		return fmt.Errorf("the archive has %d tails, which slow each listing: let journald delete in tails/", n)
	}
	return nil
}

// withRemedy adds advice to damage that journald can't repair.
func (b *Backup) withRemedy(err error) error {
	cut := b.opts.Log.LastCut()
	if d, ok := errors.AsType[*segment.Damage](err); ok && d.Sequence <= cut {
		return fmt.Errorf("%w: put it back from a copy, or run `journald accept-loss %d` if it is gone for good", err, min(d.Last(), cut))
	}
	return err
}

// scrub checks one segment each hour, and has a damaged one written again. The hour
// selects it, so restarts do not begin anew. Damage is reported until it is repaired,
// or its loss is accepted.
func (b *Backup) scrub(ctx context.Context) error {
	hour := int(time.Now().Unix() / int64(scrubInterval.Seconds()))
	if hour != b.scrubbed && b.opts.Active() && b.isUploaded.Load() {
		err := unlessCold(b.opts.Archive.Scrub(ctx, hour))
		if err != nil && !segment.IsDamage(err) {
			return err
		}
		if b.opts.Archive.Distrust(err); err != nil || b.scrubbed != 0 {
			b.isInDoubt.Store(true)
		}
		b.scrubbed = hour
	}
	return b.withRemedy(b.opts.Archive.Recheck(ctx))
}

// unlessCold leaves a cold object alone, or journald would undo each lifecycle rule.
func unlessCold(err error) error {
	if errors.Is(err, blob.ErrCold) {
		return nil
	}
	return err
}

// newWriter returns a writer that has the records up to last. If it can't read the
// archived ones with which its segment begins, it begins with the live ones.
func (b *Backup) newWriter(ctx context.Context, last uint64) (*segment.Writer, error) {
	a, cut := b.opts.Archive, b.opts.Log.LastCut()
	if a.Missing(0, cut) != nil {
		b.isInDoubt.Store(true)
	}
	w, err := a.NewWriter(ctx, b.opts.Key, cut)
	if err == nil {
		err = b.feed(ctx, w, last)
	}
	if !segment.IsDamage(err) {
		return w, err
	}

	// The failed reads have listed the archive again.
	if err := checkMounted(a, cut); err != nil {
		return nil, err
	}
	damage := err
	a.Distrust(unlessCold(damage))
	// With the tree of the seals, the names of another journal's objects still stop the writer.
	if w, err = a.NewWriterPastDamage(ctx, b.opts.Key, cut, b.opts.Seals.TreeAt); err == nil {
		err = b.feed(ctx, w, last)
	}
	if err != nil {
		return nil, err
	}
	b.opts.Logger.WarnContext(ctx, "going on past damage in the archive", "error", damage)
	b.isInDoubt.Store(true)
	return w, nil
}

// ensureRestore returns nil if a restore gets its view from the archive. It stores a
// snapshot if damage is in the way, or if one is due.
func (b *Backup) ensureRestore(ctx context.Context) error {
	a := b.opts.Archive
	if a.Last() < b.opts.Log.LastCut() {
		return errors.New("a restore would fail until the next record is archived; a restart of journald writes one")
	}
	if err := a.RefreshSnapshots(ctx); err != nil {
		return err
	}
	v, err := a.View(ctx, b.opts.Logger)
	if segment.IsDamage(err) {
		a.Distrust(unlessCold(err))
		if err = b.archiveLiveView(ctx); err == nil {
			v, err = a.View(ctx, b.opts.Logger)
		}
	}
	if err != nil {
		return fmt.Errorf("a restore would fail: %w", err)
	}
	if s := a.UsableSnapshots(); v.Sequence() == 0 || (len(s) > 0 && v.Time().Sub(s[0].Time).Abs() < snapshotInterval) {
		return nil
	}
	return b.archiveView(ctx, v)
}

// archiveLiveView stores a snapshot of the live journal at the archive's end.
func (b *Backup) archiveLiveView(ctx context.Context) error {
	v, err := b.opts.Snapshots.View(ctx, func(snapshot.Snapshot) bool { return true })
	if err == nil {
		err = b.catchUp(ctx)
	}
	if err == nil {
		err = b.read(ctx, v.Sequence()+1, b.opts.Archive.Last(), applyTo(v))
	}
	if err != nil {
		return err
	}
	return b.archiveView(ctx, v)
}

func (b *Backup) archiveView(ctx context.Context, v *view.View) error {
	return b.read(ctx, v.Sequence(), v.Sequence(), func(last []journal.Record) error {
		snapshot, content, err := snapshot.Pack(v, &last[0])
		if err != nil {
			return err
		}
		return b.opts.Archive.PutSnapshot(ctx, snapshot, b.opts.Owner.identity().Stamp(content))
	})
}
