package segment

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/leadership-journal/journald/archive"
)

// maxSnapshotSize limits a compressed snapshot. Such a view has millions of components.
const maxSnapshotSize = 1 << 30

// RefreshSnapshots lists the snapshots.
func (a *Archive) RefreshSnapshots(ctx context.Context) error {
	entries, err := a.list(ctx, viewsFolder)
	if err != nil {
		return err
	}
	var snapshots []archive.Snapshot
	for _, entry := range entries {
		if s, ok := archive.ParseName(strings.TrimPrefix(entry.Name, viewsFolder+"/")); ok {
			s.Bytes = uint64(entry.Size)
			snapshots = append(snapshots, s)
		}
	}
	slices.SortFunc(snapshots, func(a, b archive.Snapshot) int { return cmp.Compare(a.Sequence, b.Sequence) })
	a.views.Store(&snapshots)
	return nil
}

// Snapshots returns the last listing of the snapshots, the oldest first.
func (a *Archive) Snapshots() []archive.Snapshot { return *a.views.Load() }

// GetSnapshot returns the compressed content of a snapshot.
func (a *Archive) GetSnapshot(ctx context.Context, s archive.Snapshot) ([]byte, error) {
	if s.Bytes > maxSnapshotSize {
		return nil, fmt.Errorf("%w: it has more than %d bytes", archive.ErrDamaged, maxSnapshotSize)
	}
	return a.get(ctx, viewsFolder+"/"+s.Name(), 0, int64(s.Bytes))
}

// PutSnapshot stores the compressed content of a snapshot.
func (a *Archive) PutSnapshot(ctx context.Context, s archive.Snapshot, content []byte) error {
	if err := a.put(ctx, viewsFolder+"/"+s.Name(), content); err != nil {
		return err
	}
	return a.RefreshSnapshots(ctx)
}
