package seal

import (
	"crypto/sha256"
	"fmt"
	"math"

	"golang.org/x/mod/sumdb/tlog"
)

// emptyRoot returns the root hash of an empty tree.
func emptyRoot() tlog.Hash { return sha256.Sum256(nil) }

// ProveRecord returns an inclusion proof (RFC 6962, section 2.1.1) for a record
// in the tree of the first size records. [Checkpoint.Includes] verifies it. The
// tree may have grown beyond size.
//
// A Tree keeps only its newest hashes in memory. It has handed the others to
// its owner in blocks of 256, and reads them back through tiles.
func (t *Tree) ProveRecord(size, sequence uint64, tiles Tiles) (tlog.RecordProof, error) {
	if sequence < 1 || sequence > size || size > t.size {
		return nil, fmt.Errorf("prove record %d of the first %d, of %d: there is no such record",
			sequence, size, t.size)
	}

	proof, err := tlog.ProveRecord(tlogSize(size), tlogSize(sequence-1), t.hashReader(tiles))
	if err != nil {
		return nil, fmt.Errorf("prove record %d of the first %d: %w", sequence, size, err)
	}
	return proof, nil
}

// ProveTree returns a consistency proof (RFC 6962, section 2.1.2): the tree of
// size records extends that of olderSize records. [Checkpoint.Extends] verifies
// it.
func (t *Tree) ProveTree(size, olderSize uint64, tiles Tiles) (tlog.TreeProof, error) {
	if olderSize < 1 || olderSize > size || size > t.size {
		return nil, fmt.Errorf("prove that the first %d records begin with the first %d, "+
			"of %d: there is no such pair of trees",
			size, olderSize, t.size)
	}

	proof, err := tlog.ProveTree(tlogSize(size), tlogSize(olderSize), t.hashReader(tiles))
	if err != nil {
		return nil, fmt.Errorf("prove that the first %d records begin with the first %d: %w",
			size, olderSize, err)
	}
	return proof, nil
}

// RootAt returns the root that the tree had when it had size leaves.
func (t *Tree) RootAt(size uint64, tiles Tiles) (tlog.Hash, error) {
	switch {
	case size > t.size:
		return tlog.Hash{}, fmt.Errorf("the root of the first %d records: there are %d", size, t.size)
	case size == t.size:
		return t.Root(), nil
	case size == 0:
		return emptyRoot(), nil
	}

	h, err := tlog.TreeHash(tlogSize(size), t.hashReader(tiles))
	if err != nil {
		return tlog.Hash{}, fmt.Errorf("the root of the first %d records: %w", size, err)
	}
	return h, nil
}

// hashReader returns a reader of the tree's nodes. It reads each tile once.
func (t *Tree) hashReader(tiles Tiles) tlog.HashReader {
	cache := map[tlog.Tile][]byte{}
	return tlog.HashReaderFunc(func(indexes []int64) ([]tlog.Hash, error) {
		hashes := make([]tlog.Hash, len(indexes))
		for i, index := range indexes {
			location := tlog.TileForIndex(TileHeight, index)
			key := tlog.Tile{L: location.L, N: location.N} // level and index, for any width
			if cache[key] == nil {
				block, err := t.readTile(location, tiles)
				if err != nil {
					return nil, err
				}
				cache[key] = block
			}

			location.W = len(cache[key]) / tlog.HashSize
			h, err := tlog.HashFromTile(location, cache[key], index)
			if err != nil {
				return nil, err
			}
			hashes[i] = h
		}
		return hashes, nil
	})
}

// readTile returns the hashes of a tile. The rightmost tile of each level is
// still incomplete, and comes from memory instead of the store.
func (t *Tree) readTile(location tlog.Tile, tiles Tiles) ([]byte, error) {
	index := uint64(location.N) //nolint:gosec // an index in a tree of at most maxSize leaves
	if location.L < len(t.partialTiles) && index == t.partialTileIndex(location.L) {
		return t.partialTiles[location.L], nil
	}
	tile, err := tiles.tile(location.L, index)
	return tile.Hashes, err
}

// maxSize limits the size of a tree so that the number of its nodes fits in an
// int64.
const maxSize = math.MaxInt64 / 4

// tlogSize converts a size for package tlog, which uses signed numbers. Sizes
// above maxSize don't occur: no tree is that large, and ParseCheckpoint rejects
// them.
func tlogSize(n uint64) int64 { return int64(min(n, maxSize)) }
