package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/archive"
	"github.com/leadership-journal/journald/internal/backup/segment"
	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/natsnames"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/natslog"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/replay/seal"
	"github.com/leadership-journal/journald/view"
)

// Restore continues the journal of an archive in a new stream.
//
// It appends the records that close the lost time to the archive, and opens the
// stream after them in its last step. Nobody has seen a new sequence before that,
// so after an interruption it simply runs again.
type Restore struct {
	Archive  *segment.Archive
	Log      *natslog.Log // opened with [natslog.Options.Restoring]
	Key      *seal.Key
	Instance string
	Logger   *slog.Logger

	// Source is copied into the archive first. It may be nil.
	Source natslog.Records

	// Lease is the longest lease that a leader may have had, beside those in the backup.
	Lease time.Duration

	// Announce is called before the wait for the leases.
	Announce func(last uint64, at time.Time, wait time.Duration)
}

// A restored journal continues at the number of ticks since a fixed time. That is
// above every earlier sequence, also of another restore of the same backup, unless
// a journal has averaged more than one record in a tick.
const (
	tick       = 10 * time.Microsecond
	ticksSince = 1767225600 // 2026-01-01T00:00:00Z
)

// jumpAt returns the sequence of a restore record, and the time at which the clock
// has passed it.
func jumpAt(now time.Time) (sequence uint64, at time.Time) {
	origin := time.Unix(ticksSince, 0)
	ticks := uint64(max(now.Sub(origin), 0) / tick)
	ticks += journal.RestoreAlignment - ticks%journal.RestoreAlignment
	return ticks + 1, origin.Add(time.Duration(ticks) * tick)
}

// maxSequence is the limit up to which the journal's files are checked, in the year 2115.
const maxSequence = 1 << 48

// Run restores the journal, and returns the sequence of the restore record.
func (r *Restore) Run(ctx context.Context) (uint64, error) {
	if err := r.checkEmpty(ctx); err != nil {
		return 0, err
	}
	w, v, err := r.readBackup(ctx)
	if err != nil {
		return 0, err
	}
	if next, _ := jumpAt(time.Now()); time.Now().Before(v.Time()) || next <= max(v.Sequence(), journal.MinRestored) || next >= maxSequence {
		return 0, fmt.Errorf("the new epochs come from this machine's clock, which shows %s, and the backup ends at %s: set the clock",
			time.Now().UTC().Format(time.RFC3339), v.Time().Format(time.RFC3339))
	}
	if err := r.awaitLeases(ctx, v); err != nil {
		return 0, err
	}
	r.logStep(ctx, "waited")

	sequence, at := jumpAt(time.Now())
	records, err := r.closeLostTime(v, w.Root(), sequence, at)
	if err != nil {
		return 0, err
	}
	if !sleep.For(ctx, time.Until(at)+time.Duration(len(records))*tick) {
		return 0, context.Cause(ctx)
	}
	if err := w.Add(ctx, records); err != nil {
		return 0, err
	}
	r.logStep(ctx, "sealed")
	if err := w.Flush(ctx); err != nil {
		return 0, err
	}
	if err := w.TakeWarning(); err != nil {
		r.Logger.WarnContext(ctx, "going on past an object of the archive", "error", err)
	}
	r.logStep(ctx, "recorded")

	snapshot, content, err := archive.Pack(v, &records[len(records)-1])
	if err == nil {
		err = r.Archive.PutSnapshot(ctx, snapshot, content)
	}
	if err != nil {
		return 0, err
	}
	r.logStep(ctx, "saved")
	return sequence, r.Log.BeginAfter(ctx, v.Sequence(), 0)
}

func (r *Restore) logStep(ctx context.Context, step string) {
	r.Logger.DebugContext(ctx, "restoring the journal", "step", step)
}

// checkEmpty refuses NATS servers with a journal, or with buckets of the lost one.
// Its seals would contradict the backup, and its leaders could renew their leases.
func (r *Restore) checkEmpty(ctx context.Context) error {
	if !r.Log.IsRestoring() {
		return fmt.Errorf("%w: a restore needs empty data directories, or NATS servers without a journal; "+
			"if this is the restored one, start `journald serve`", journal.ErrOccupied)
	}
	var left []string
	for _, name := range natsnames.Buckets() {
		err := natsconn.Retry(ctx, func(ctx context.Context) error {
			_, err := r.Log.JetStream().Stream(ctx, name)
			return err
		})
		if err == nil {
			left = append(left, name)
		} else if !errors.Is(err, jetstream.ErrStreamNotFound) {
			return fmt.Errorf("look for the stream %s: %w", name, err)
		}
	}
	if len(left) > 0 {
		return fmt.Errorf("%w: the streams %s are left of the lost journal; remove them, or take empty data directories",
			journal.ErrOccupied, strings.Join(left, ", "))
	}
	return nil
}

// readBackup returns a writer and the view at the end of the archive.
func (r *Restore) readBackup(ctx context.Context) (*segment.Writer, *view.View, error) {
	if err := cmp.Or(r.Archive.Refresh(ctx), r.Archive.RefreshSnapshots(ctx)); err != nil {
		return nil, nil, fmt.Errorf("%w: %w", journal.ErrArchive, err)
	}
	w, err := r.writerAtEnd(ctx)
	if segment.IsDamage(err) && r.Source == nil {
		r.Logger.WarnContext(ctx, "going on past damage in the archive", "error", err)
		w, err = r.Archive.NewWriterPastDamage(ctx, r.Key, r.Archive.Last(), r.Archive.TreeAt)
	}
	var v *view.View
	if err == nil {
		v, err = r.Archive.View(ctx, r.Logger)
	}
	if errors.Is(err, blob.ErrCold) {
		err = fmt.Errorf("%w: %w", journal.ErrArchive, err)
	} else if d, ok := errors.AsType[*segment.Damage](err); ok && r.Source == nil {
		err = fmt.Errorf("%w; no snapshot follows, so put it back from a copy", err)
		if d.Sequence > 1 {
			err = fmt.Errorf("%w, or restore an older state from a copy of the archive that has only the objects before record %d", err, d.Sequence)
		}
	}
	return w, v, err
}

// writerAtEnd returns a writer that has the records of the archive and the source.
func (r *Restore) writerAtEnd(ctx context.Context) (*segment.Writer, error) {
	// A source replaces missing segments. Without one, a snapshot after them has to do.
	var lost uint64
	if err := r.Archive.Missing(0, r.Archive.Last()); err != nil && r.Source == nil {
		r.Logger.WarnContext(ctx, "the archive is not complete", "error", err)
		lost = r.Archive.Last()
	}
	w, err := r.Archive.NewWriter(ctx, r.Key, lost)
	if err == nil && r.Source != nil {
		err = r.copySource(ctx, w)
	}
	if err != nil {
		return nil, err
	}
	if r.Archive.Last() == 0 {
		return nil, errors.New("the archive has no records: check archive.location, or name an exported file")
	}
	return w, r.Archive.Check(ctx, w.Next(), r.Archive.Last(), func(batch []journal.Record) error { return w.Add(ctx, batch) })
}

// copySource adds the records that the archive lacks. It reads the source twice, so
// that nothing of a damaged or foreign one is stored.
func (r *Restore) copySource(ctx context.Context, w *segment.Writer) error {
	var common journal.Record // the newest that both should have
	archived := r.Archive.Last()
	err := r.Source.Each(ctx, 1, func(batch []journal.Record) error {
		for i := range batch {
			if batch[i].Redacted != nil {
				return errors.New("a file that was exported with --redact can't be restored")
			}
			if batch[i].Sequence <= archived {
				common = batch[i]
			}
		}
		return nil
	})
	if err != nil {
		return err
	}

	isSame := archived == 0
	err = r.Archive.Each(ctx, common.Sequence, common.Sequence, nil, func(batch []journal.Record) error {
		isSame = seal.Leaf(&batch[0]) == seal.Leaf(&common)
		return nil
	})
	if err == nil && !isSame {
		err = fmt.Errorf("%w: the archive has other records than the backup; set archive.location to an empty one", journal.ErrOccupied)
	}
	if err == nil {
		err = r.Source.Each(ctx, w.Next(), func(batch []journal.Record) error { return w.Add(ctx, batch) })
	}
	if err != nil {
		return err
	}
	return w.Flush(ctx)
}

// awaitLeases returns when every managed leader of the lost journal has stopped,
// also one that the backup does not know. None can renew its lease meanwhile.
func (r *Restore) awaitLeases(ctx context.Context, v *view.View) error {
	wait := r.Lease
	for _, g := range v.Groups() {
		if g.Policy.Election == policy.Managed {
			wait = max(wait, time.Duration(g.Policy.Lease.Duration), time.Duration(g.LongestLease))
		}
	}
	r.Announce(v.Sequence(), v.Time(), wait)
	if !sleep.For(ctx, wait) {
		return context.Cause(ctx)
	}
	if err := r.Archive.Refresh(ctx); err != nil {
		return fmt.Errorf("%w: %w", journal.ErrArchive, err)
	}
	if r.Archive.Last() != v.Sequence() {
		return fmt.Errorf("%w: a journald still writes to this archive; stop it, or restore into another archive", journal.ErrOccupied)
	}
	return nil
}
