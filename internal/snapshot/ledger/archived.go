package ledger

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/replay/seal"
)

// Archived has the tiles of the records that were cut from the journal's stream.
type Archived interface {
	// AskLastCut asks the stream for the sequence of the newest such record.
	AskLastCut(ctx context.Context) (uint64, error)

	// Tile returns the hashes of a tile that covers no newer one.
	Tile(ctx context.Context, level int, index uint64) ([]byte, error)
}

// UseArchive lets the bucket lack old tiles. Call it before any other method.
func (s *Store) UseArchive(a Archived) { s.archived = a }

// archivedTiles returns the number of tiles of a level that the bucket may lack.
func (s *Store) archivedTiles(ctx context.Context, level int) (uint64, error) {
	if s.archived == nil {
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	cut, err := s.archived.AskLastCut(ctx)
	return cut >> ((level + 1) * seal.TileHeight), err
}

// treeAtCut returns the tree of the complete tiles before the cut.
func (s *Store) treeAtCut(ctx context.Context, onTile func(seal.Tile)) (*seal.Tree, error) {
	tiles, err := s.archivedTiles(ctx, 0)
	if err != nil {
		return nil, err
	}
	return s.restoreTree(ctx, tiles*seal.TileWidth, onTile)
}

// Trim removes the tiles of leaves that the archive has. The bucket allows no deletion,
// so it replaces them by empty values that expire. It spares those from which a tree
// at the cut is restored, so that sealing goes on while the archive is away.
func (s *Store) Trim(ctx context.Context) error {
	parents, err := s.archivedTiles(ctx, 1)
	if err != nil {
		return err
	}
	// The oldest goes first, so a tile before a removed one is removed too.
	var revisions []uint64
	index := parents * seal.TileWidth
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
	if len(revisions) > 0 {
		if err := s.allowExpiry(ctx); err != nil {
			return fmt.Errorf("allow values of the bucket %s to expire: %w", Bucket, err)
		}
	}
	for _, revision := range slices.Backward(revisions) {
		if err := s.put(ctx, tileKey(0, index), nil, revision, jetstream.WithMsgTTL(time.Second)); err != nil {
			return err
		}
		index++
	}
	return nil
}

func (s *Store) allowExpiry(ctx context.Context) error {
	stream, err := s.js.Stream(ctx, streamName)
	if err != nil || stream.CachedInfo().Config.AllowMsgTTL {
		return err
	}
	config := stream.CachedInfo().Config
	config.AllowMsgTTL = true
	_, err = s.js.UpdateStream(ctx, config)
	return err
}
