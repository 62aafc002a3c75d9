package ledger

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sort"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
)

// tileKey returns the key of a tile in the bucket. A tile is an immutable block
// of 256 adjacent hashes of the journal's Merkle tree. Those of level 0 hold
// the hashes of the records themselves, the leaves.
func tileKey(level int, index uint64) string { return fmt.Sprintf("tile.%d.%d", level, index) }

// Tiles returns a function that reads complete tiles from the store, with a
// timeout for each. The error wraps [ErrNone] if the store doesn't have the
// tile.
func (s *Store) Tiles(ctx context.Context) seal.Tiles {
	return func(level int, index uint64) ([]byte, error) {
		hashes, _, err := s.get(ctx, tileKey(level, index))
		isTrimmed := s.archived != nil && err == nil && len(hashes) == 0
		if errors.Is(err, ErrNone) {
			archived, err := s.archivedTiles(ctx, level)
			if err != nil {
				return nil, err
			}
			isTrimmed = index < archived
		}
		if isTrimmed {
			if hashes, err = s.archived.Tile(ctx, level, index); err != nil {
				err = fmt.Errorf("%w: %w", journal.ErrArchive, err)
			}
		}
		return hashes, err
	}
}

// storeTile stores a tile, if the store doesn't have it yet. The error wraps
// [seal.ErrAltered] if the store has other hashes for it.
func (s *Store) storeTile(ctx context.Context, t seal.Tile) error {
	err := s.put(ctx, tileKey(t.Level, t.Index), t.Hashes, mustNotExist)
	if !errors.Is(err, errWrongRevision) {
		return err
	}

	// The tile was stored before a restart, or by another instance. Tiles
	// depend only on the records, so both versions must be equal.
	stored, err := s.Tiles(ctx)(t.Level, t.Index)
	if err != nil {
		return err
	}
	return compareTiles(t, stored)
}

// compareTiles compares a tile of the journal with the stored one. The error
// names the first record that differs.
func compareTiles(t seal.Tile, sealed []byte) error {
	if bytes.Equal(t.Hashes, sealed) {
		return nil
	}
	if t.Level > 0 || len(sealed) != len(t.Hashes) {
		// The difference can't be attributed to a single record.
		return fmt.Errorf("tile %d of level %d of the bucket %s: %w; %s",
			t.Index, t.Level, Bucket, errAltered, remedy)
	}

	firstSequence := t.Index*seal.TileWidth + 1
	return errRecordAltered(firstSequence + firstDifference(t.Hashes, sealed))
}

// firstDifference compares two lists of concatenated hashes. It returns the
// index of the first hash that differs, or else the length of the shorter list.
func firstDifference(a, b []byte) uint64 {
	index := uint64(0)
	for ; len(a) >= tlog.HashSize && len(b) >= tlog.HashSize; index++ {
		if !bytes.Equal(a[:tlog.HashSize], b[:tlog.HashSize]) {
			return index
		}
		a, b = a[tlog.HashSize:], b[tlog.HashSize:]
	}
	return index
}

// completeLeaves returns the number of records that the stored tiles cover.
// Tiles are written in order, so an exponential search finds their end in O(log
// n) requests.
func (s *Store) completeLeaves(ctx context.Context) (leaves uint64, err error) {
	archived, err := s.archivedTiles(ctx, 0)

	// After a failed request, hasTile sets err and reports every tile as
	// missing, which ends the search.
	hasTile := func(index int) bool {
		if err != nil {
			return false
		}
		_, _, getErr := s.get(ctx, tileKey(0, archived+uint64(index))) //nolint:gosec // from 0 on
		if getErr != nil && !errors.Is(getErr, ErrNone) {
			err = getErr
		}
		return getErr == nil
	}

	// Double the bound until a tile is missing, then bisect the last step.
	end := 1
	for hasTile(end - 1) {
		end *= 2
	}
	low := end / 2
	firstMissing := low + sort.Search(end-1-low, func(i int) bool { return !hasTile(low + i) })
	if err != nil {
		return 0, fmt.Errorf("look for the newest tile: %w", err)
	}
	return (archived + uint64(firstMissing)) * seal.TileWidth, nil //nolint:gosec // from 0 on
}
