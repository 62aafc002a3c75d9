package seal

import (
	"fmt"

	"golang.org/x/mod/sumdb/tlog"
)

const (
	// TileHeight is the number of levels of the tree in a tile.
	TileHeight = 8

	// TileWidth is the number of hashes in a tile.
	TileWidth = 1 << TileHeight

	tileBytes = TileWidth * tlog.HashSize
)

// Tile is a block of 256 adjacent hashes of a Merkle tree, and the unit in
// which the tree is stored. Only every eighth level of the tree is kept, since
// the nodes in between are cheap to recompute:
//
//	level 1   [r0 r1 ... r255]               roots of the tiles below
//	           |  |
//	level 0    |  [h256 ... h511]            leaf hashes
//	           [h0 ... h255]
//
// Tile i of level n thus covers 256^(n+1) leaves, starting with leaf
// i*256^(n+1). A tile is always complete, so it never changes as the tree
// grows.
type Tile struct {
	Level  int    // 0 for leaf hashes
	Index  uint64 // position within its level, from 0
	Hashes []byte // 256 concatenated hashes of 32 bytes each
}

// Root returns the root of the tile's hashes, which is one of the hashes in a
// tile of the next level.
func (t Tile) Root() tlog.Hash { return root(t.Hashes) }

// root returns the root of a block of 2^n hashes.
func root(hashes []byte) tlog.Hash {
	if len(hashes) == tlog.HashSize {
		return tlog.Hash(hashes)
	}
	half := len(hashes) / 2
	return tlog.NodeHash(root(hashes[:half]), root(hashes[half:]))
}

// Tiles reads the 256 hashes of a complete tile from a store. The store need
// not be trusted: a wrong hash never makes a proof of a false statement valid.
type Tiles func(level int, index uint64) (hashes []byte, err error)

// tile reads a tile and checks its size.
func (read Tiles) tile(level int, index uint64) (Tile, error) {
	hashes, err := read(level, index)
	if err != nil {
		return Tile{}, fmt.Errorf("read tile %d of level %d: %w", index, level, err)
	}
	if len(hashes) != tileBytes {
		return Tile{}, fmt.Errorf("read tile %d of level %d: it has %d bytes, not %d",
			index, level, len(hashes), tileBytes)
	}
	return Tile{Level: level, Index: index, Hashes: hashes}, nil
}
