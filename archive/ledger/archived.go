package ledger

import (
	"context"
	"errors"
	"slices"

	"github.com/leadership-journal/journald/replay/seal"
)

// Archived has the tiles of the records that were cut from the journal's stream.
type Archived interface {
	// LastCut returns the sequence of the newest such record.
	LastCut() uint64

	// Tile returns the hashes of a tile that covers no newer one.
	Tile(ctx context.Context, level int, index uint64) ([]byte, error)
}

// UseArchive lets the bucket lack old tiles. Call it before any other method.
func (s *Store) UseArchive(a Archived) { s.archived = a }

// archivedTiles returns the number of tiles of a level that the bucket may lack.
func (s *Store) archivedTiles(level int) uint64 {
	if s.archived == nil {
		return 0
	}
	return s.archived.LastCut() >> ((level + 1) * seal.TileHeight)
}

// Trim empties the tiles of leaves that the archive has, since the bucket allows no
// removal. It spares those from which a tree at the cut is restored, so that
// sealing goes on while the archive is away.
func (s *Store) Trim(ctx context.Context) error {
	// The oldest goes first, so a tile before an empty one is empty too.
	var revisions []uint64
	index := s.archivedTiles(1) * seal.TileWidth
	for ; index > 0; index-- {
		hashes, revision, err := s.get(ctx, tileKey(0, index-1))
		if err != nil && !errors.Is(err, ErrNone) {
			return err
		}
		if len(hashes) == 0 {
			break
		}
		revisions = append(revisions, revision)
	}
	for _, revision := range slices.Backward(revisions) {
		if err := s.put(ctx, tileKey(0, index), nil, revision); err != nil {
			return err
		}
		index++
	}
	return nil
}
