package snapshot

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
	"github.com/leadership-journal/journald/view"
)

// Older keeps the snapshots of records that were cut from the journal's stream.
// A [Store] lists and reads them like its own.
type Older interface {
	// LastCut returns the sequence of the newest such record.
	LastCut() uint64

	// Snapshots sends no request, and returns the oldest first.
	Snapshots() []Snapshot

	GetSnapshot(ctx context.Context, s Snapshot) (compressed []byte, err error)
	GetSnapshotRange(ctx context.Context, s Snapshot, offset, length int64) ([]byte, error)
	PutSnapshot(ctx context.Context, s Snapshot, compressed []byte) error
}

func (s *Store) isCut(sequence uint64) bool {
	return s.opts.Older != nil && sequence <= s.opts.Older.LastCut()
}

// List returns all snapshots, ordered by sequence. It does not check their
// content. It logs objects that are not snapshots, and leaves them out.
func (s *Store) List(ctx context.Context) ([]Snapshot, error) {
	own, err := s.ListOwn(ctx)
	if err != nil || s.opts.Older == nil {
		return own, err
	}
	var all []Snapshot
	for _, older := range s.opts.Older.Snapshots() {
		if s.isCut(older.Sequence) && !slices.Contains(own, older) {
			older.isOlder = true
			all = append(all, older)
		}
	}
	all = append(all, own...)
	slices.SortStableFunc(all, func(a, b Snapshot) int { return cmp.Compare(a.Sequence, b.Sequence) })
	return all, nil
}

// maxBytesPerRecord limits the share of the snapshots in [Older].
const maxBytesPerRecord = 25

// CopyToOlder copies the snapshots up to a sequence, except those that are large for
// the number of records that they save a reader.
func (s *Store) CopyToOlder(ctx context.Context, last uint64) error {
	own, err := s.ListOwn(ctx)
	if err != nil {
		return err
	}
	var copied uint64
	for _, older := range usableSnapshots(s.opts.Older.Snapshots()) {
		copied = older.Sequence
	}
	for _, next := range usableSnapshots(own) {
		if next.Sequence > last || next.Sequence <= copied+max(next.Bytes/maxBytesPerRecord, defaultEvery/2) {
			continue
		}
		err := s.readObject(ctx, next, func(compressed []byte) error {
			return s.opts.Older.PutSnapshot(ctx, next, compressed)
		})
		if errors.Is(err, ErrDamaged) || errors.Is(err, ErrGone) {
			s.opts.Logger.WarnContext(ctx, "a snapshot was not archived", "error", err)
			continue
		}
		if err != nil {
			return err
		}
		copied = next.Sequence
	}
	return nil
}

// Trim removes the store's own snapshots from before the cut, except the newest
// few. The records after them are in the archive anyway.
func (s *Store) Trim(ctx context.Context) error {
	own, err := s.ListOwn(ctx)
	if err != nil || len(own) <= minKept {
		return err
	}
	objects, err := s.js.ObjectStore(ctx, Bucket)
	for _, old := range own[:len(own)-minKept] {
		if err == nil && s.isCut(old.Sequence+1) {
			err = objects.Delete(ctx, old.Name())
		}
	}
	if err != nil {
		return fmt.Errorf("remove old snapshots: %w", err)
	}
	return nil
}

// Pack returns a view as it is stored. last is its newest record.
func Pack(v *view.View, last *journal.Record) (_ Snapshot, compressed []byte, _ error) {
	p, err := compressView(v)
	if err != nil {
		return Snapshot{}, nil, err
	}
	leaf := seal.Leaf(last)
	p.leafHash = hex.EncodeToString(leaf[:])
	return p.Snapshot, p.data, nil
}

// Unpack returns the view in the compressed content of a snapshot.
func (s *Snapshot) Unpack(compressed []byte) (*view.View, error) {
	return s.restore(compressed)
}
