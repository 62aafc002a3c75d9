package offline

import (
	"bytes"
	"context"
	"io"
	"os"
	"slices"

	"github.com/leadership-journal/journald/internal/snapshot"
	"github.com/leadership-journal/journald/view"
)

// snapshotEvery is the number of records between snapshots. Without them each page of
// a long history would be replayed from the first record.
const snapshotEvery = 200_000

func (s *spool) addSnapshot(v *view.View) error {
	var text bytes.Buffer
	if err := v.Snapshot(&text); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.snapshots = append(s.snapshots, spooledSnapshot{snapshot.Snapshot{Sequence: v.Sequence(), Time: v.Time()}, s.size, int64(text.Len())})
	return s.write(text.Bytes())
}

// View implements [server.Snapshots].
func (s *spool) View(_ context.Context, fits func(snapshot.Snapshot) bool) (*view.View, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, snapshot := range slices.Backward(s.snapshots) {
		if fits(snapshot.Snapshot) {
			return view.Restore(io.NewSectionReader(s.file, snapshot.offset, snapshot.length))
		}
	}
	return view.New(), nil
}

// List implements [server.Snapshots]. The snapshots are no part of the export, so none is offered.
func (*spool) List(context.Context) ([]snapshot.Snapshot, error) { return nil, nil }

// Text implements [server.Snapshots].
func (*spool) Text(context.Context, snapshot.Snapshot) ([]byte, error) { return nil, os.ErrNotExist }
