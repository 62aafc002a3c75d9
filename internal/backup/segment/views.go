package segment

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/leadership-journal/journald/internal/snapshot"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// maxSnapshotSize limits a compressed snapshot. Such a view has millions of components.
const maxSnapshotSize = 1 << 30

// RefreshSnapshots lists the snapshots.
func (a *Archive) RefreshSnapshots(ctx context.Context) error {
	entries, err := a.list(ctx, viewsFolder)
	if err != nil {
		return err
	}
	var snapshots []snapshot.Snapshot
	for _, entry := range entries {
		if s, ok := snapshot.ParseName(strings.TrimPrefix(entry.Name, viewsFolder+"/")); ok && !(*a.aside.Load())[entry.Name] {
			s.Bytes = uint64(entry.Size)
			snapshots = append(snapshots, s)
		}
	}
	slices.SortFunc(snapshots, func(a, b snapshot.Snapshot) int { return cmp.Compare(a.Sequence, b.Sequence) })
	a.views.Store(&snapshots)
	return nil
}

// Snapshots returns the last listing of the snapshots, the oldest first.
func (a *Archive) Snapshots() []snapshot.Snapshot { return *a.views.Load() }

// GetSnapshot returns the compressed content of a snapshot.
func (a *Archive) GetSnapshot(ctx context.Context, s snapshot.Snapshot) ([]byte, error) {
	return a.GetSnapshotRange(ctx, s, 0, maxSnapshotSize)
}

// GetSnapshotRange returns some of that content, and less at its end.
func (a *Archive) GetSnapshotRange(ctx context.Context, s snapshot.Snapshot, offset, length int64) ([]byte, error) {
	if s.Bytes > maxSnapshotSize {
		return nil, fmt.Errorf("%w: it has more than %d bytes", snapshot.ErrDamaged, maxSnapshotSize)
	}
	return a.get(ctx, viewsFolder+"/"+s.Name(), offset, max(min(length, int64(s.Bytes)-offset), 0))
}

// PutSnapshot stores the compressed content of a snapshot.
func (a *Archive) PutSnapshot(ctx context.Context, s snapshot.Snapshot, content []byte) error {
	if err := a.put(ctx, viewsFolder+"/"+s.Name(), content); err != nil {
		return err
	}
	return a.RefreshSnapshots(ctx)
}

// LoadSnapshot returns the view in a snapshot. The error wraps [snapshot.ErrDamaged]
// unless its name fits both its content and the archived record.
func (a *Archive) LoadSnapshot(ctx context.Context, s snapshot.Snapshot) (*view.View, error) {
	isOurs := false
	err := a.Each(ctx, s.Sequence, s.Sequence, nil, func(batch []journal.Record) error {
		isOurs = namesRecord(s.Name(), &batch[0])
		return nil
	})
	if err != nil {
		return nil, err
	}
	if !isOurs {
		return nil, fmt.Errorf("%w: it is of another journal", snapshot.ErrDamaged)
	}
	content, err := a.GetSnapshot(ctx, s)
	if err != nil {
		return nil, err
	}
	return s.Unpack(content)
}

// UsableSnapshots returns those that a restore tries, in its order. A newer version
// comes first, since an older program may not have known the rules of its records.
func (a *Archive) UsableSnapshots() []snapshot.Snapshot {
	usable := slices.DeleteFunc(slices.Clone(a.Snapshots()), func(s snapshot.Snapshot) bool {
		return s.Sequence > a.Last() || !view.Reads(view.HashVersion(s.ViewHash))
	})
	slices.SortFunc(usable, func(a, b snapshot.Snapshot) int {
		return cmp.Or(view.HashVersion(b.ViewHash)-view.HashVersion(a.ViewHash), cmp.Compare(b.Sequence, a.Sequence))
	})
	return usable
}

// View returns the view at the end of the last listing. It begins with a snapshot
// that a checkpoint record confirms, or else with the first record. Only if records
// are lost does it take a snapshot that is newer than all checkpoints.
func (a *Archive) View(ctx context.Context, logger *slog.Logger) (*view.View, error) {
	if err := a.CheckRules(ctx); err != nil {
		return nil, err
	}
	var unconfirmed *view.View
	var lost error // after a snapshot
	v, snapshots, last := view.New(), a.UsableSnapshots(), a.Last()
	for _, s := range snapshots {
		if d, ok := errors.AsType[*Damage](lost); ok && s.Sequence <= d.last {
			continue
		}
		isConfirmed := false
		loaded, err := a.LoadSnapshot(ctx, s)
		if err == nil {
			isConfirmed, err = a.confirm(ctx, loaded, last)
		}
		if errors.Is(err, view.ErrNewerRules) {
			return nil, err
		}
		if isConfirmed {
			v = loaded
			break
		}
		if IsDamage(err) {
			lost = err
		} else if err != nil {
			logger.WarnContext(ctx, "skipped an invalid snapshot", "sequence", s.Sequence, "error", err)
		} else if unconfirmed == nil {
			unconfirmed = loaded
		}
	}

	err := lost
	if lost == nil || v.Sequence() > 0 {
		err = a.advance(ctx, v, last)
	}
	if IsDamage(err) && unconfirmed != nil {
		logger.WarnContext(ctx, "relying on a snapshot that no checkpoint follows", "sequence", unconfirmed.Sequence(), "error", err)
		return unconfirmed, a.advance(ctx, unconfirmed, last)
	}
	return v, err
}

// maxCheckpoints is the number of checkpoints that may confirm a snapshot. One alone
// could be that of an instance with older rules.
const maxCheckpoints = 3

// confirm advances a view to a checkpoint record that has its hash. It returns an
// error if they have others, and false if there is none to compare.
func (a *Archive) confirm(ctx context.Context, v *view.View, last uint64) (isConfirmed bool, mismatch error) {
	var checkpoints []*journal.Checkpoint
	from := v.Sequence()
	err := a.Each(ctx, from+1, last, []string{journal.Subject("_", "", "checkpoint")}, func(batch []journal.Record) error {
		for i := range batch {
			c, ok := batch[i].Event.Data.(*journal.Checkpoint)
			if ok && batch[i].Err == nil && from <= c.Sequence && c.Sequence < last && len(checkpoints) < maxCheckpoints {
				checkpoints, from = append(checkpoints, c), c.Sequence
			}
		}
		return nil
	})
	if err != nil {
		return false, err
	}
	for _, c := range checkpoints {
		if err := a.advance(ctx, v, c.Sequence); err != nil {
			return false, err
		}
		switch hash := v.Hash(); {
		case hash == c.ViewHash:
			return true, nil
		case view.HashVersion(hash) == view.HashVersion(c.ViewHash):
			mismatch = fmt.Errorf("%w: it does not lead to the checkpoint of record %d", snapshot.ErrDamaged, c.Sequence)
		}
	}
	return false, mismatch
}

func (a *Archive) advance(ctx context.Context, v *view.View, to uint64) error {
	return a.Check(ctx, v.Sequence()+1, to, view.UntilNewerRules(func(batch []journal.Record) error {
		for i := range batch {
			v.Apply(&batch[i])
		}
		return nil
	}))
}

// CheckRules returns [view.ErrNewerRules] if the last listing has a snapshot under such rules, as
// it does before their takeover leaves the stream. Only then does it read records, to name the release.
func (a *Archive) CheckRules(ctx context.Context) error {
	if !slices.ContainsFunc(a.Snapshots(), func(s snapshot.Snapshot) bool { return view.HashVersion(s.ViewHash) > view.Version }) {
		return nil
	}
	from := uint64(1)
	if usable := a.UsableSnapshots(); len(usable) > 0 {
		from = usable[0].Sequence
	}
	takeovers := []string{journal.Subject("_", "", "takeover")}
	err := a.Each(ctx, from, a.Last(), takeovers, view.UntilNewerRules(func([]journal.Record) error { return nil }))
	if err != nil && !errors.Is(err, view.ErrNewerRules) {
		return fmt.Errorf("%w: the archive has a snapshot of a later release, whose name can't be read (%w); use a newer journald",
			view.ErrNewerRules, err)
	}
	return err
}
