package ledger

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
)

// baseKey has the size and the edge of a tree with which a restored journal began.
// The bucket lacks the tiles below that edge, and the archive may lose them.
const baseKey = "base"

const sizeBytes = 8

// archivedTrees is an [Archived] that needs no older objects for a tree.
type archivedTrees interface {
	TreeAt(ctx context.Context, size uint64) (*seal.Tree, error)
}

// base returns the value for baseKey, or nil if the journal was never restored.
func (s *Store) base(ctx context.Context) ([]byte, error) {
	trees, ok := s.archived.(archivedTrees)
	tiles, err := s.archivedTiles(ctx, 0)
	if err != nil || !ok || tiles*seal.TileWidth < journal.MinRestored {
		return nil, err
	}
	if value, _, err := s.get(ctx, baseKey); !errors.Is(err, ErrNone) {
		return value, err
	}
	tree, err := trees.TreeAt(ctx, tiles*seal.TileWidth)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", journal.ErrArchive, err)
	}
	return append(binary.BigEndian.AppendUint64(nil, tree.Size()), tree.Edge()...), nil
}

// restoreTree is [seal.Restore], but reads no tile whose root is in the base.
func (s *Store) restoreTree(ctx context.Context, leaves uint64, onTile func(seal.Tile)) (*seal.Tree, error) {
	base, err := s.base(ctx)
	if err != nil {
		return nil, err
	}
	if len(base) < sizeBytes {
		return seal.Restore(leaves, s.Tiles(ctx), onTile)
	}
	known, hashes := binary.BigEndian.Uint64(base), base[sizeBytes:]
	if _, err := seal.Resume(known, hashes, nil); err != nil {
		return nil, fmt.Errorf("read %s in the bucket %s: %w", baseKey, Bucket, err)
	}

	var edge []byte
	for level, nodes := 0, leaves; nodes > 0; level, nodes = level+1, nodes/seal.TileWidth {
		for i := nodes - nodes%seal.TileWidth; i < nodes; i++ {
			if i < known && i/seal.TileWidth == known/seal.TileWidth {
				edge = append(edge, hashes[i%seal.TileWidth*tlog.HashSize:][:tlog.HashSize]...)
				continue
			}
			tile, err := s.Tiles(ctx)(level-1, i)
			if err == nil && len(tile) != seal.TileWidth*tlog.HashSize {
				err = seal.ErrAltered
			}
			if err != nil {
				return nil, fmt.Errorf("read %s: %w", tileKey(level-1, i), err)
			}
			root := (&seal.Tile{Hashes: tile}).Root()
			edge = append(edge, root[:]...)
		}
		hashes, known = hashes[known%seal.TileWidth*tlog.HashSize:], known/seal.TileWidth
	}
	return seal.Resume(leaves, edge, onTile)
}

// TreeAt returns the tree of the first records from their sealed hashes. The error
// wraps [ErrUnsealed] if no checkpoint covers them yet.
func (s *Store) TreeAt(ctx context.Context, size uint64) (*seal.Tree, error) {
	tree, err := s.restoreTree(ctx, size-size%seal.TileWidth, nil)
	if err == nil {
		err = s.appendSealed(ctx, tree, size)
	}
	if err == nil && tree.Size() < size {
		err = fmt.Errorf("record %d is %w", size, ErrUnsealed)
	}
	return tree, err
}

// appendSealed advances a tree of complete tiles towards a size within its next
// tile, as far as the store has the leaves.
func (s *Store) appendSealed(ctx context.Context, tree *seal.Tree, size uint64) error {
	if size <= tree.Size() {
		return nil
	}
	var leaves []byte
	index := tree.Size() / seal.TileWidth
	newest, err := s.Newest(ctx)
	if err == nil && newest.Size/seal.TileWidth == index {
		leaves = newest.Tail
	} else if err == nil && newest.Size > tree.Size() {
		leaves, err = s.Tiles(ctx)(0, index)
	}
	if errors.Is(err, ErrNone) {
		return nil
	}
	for ; tree.Size() < size && len(leaves) >= tlog.HashSize; leaves = leaves[tlog.HashSize:] {
		tree.Append(tlog.Hash(leaves))
	}
	return err
}

// skipCut advances such a tree over cut records, which the archive may have lost.
func (s *Store) skipCut(ctx context.Context, tree *seal.Tree) error {
	if s.archived == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	cut, err := s.archived.AskLastCut(ctx)
	if err != nil {
		return err
	}
	return s.appendSealed(ctx, tree, cut)
}
