package seal

import (
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"
)

// Tree is an append-only Merkle tree (RFC 6962) with a leaf for each record of
// a journal.
//
// A journal has too many hashes to keep in memory. Whenever a block of 256 (a
// [Tile]) is complete, the tree hands it to a callback for storage and forgets
// it. Only the right edge remains, which suffices to append and to compute the
// root: at most 255 hashes per level of tiles, or 24 KiB for 16 million
// records.
//
// A Tree is not safe for concurrent use.
type Tree struct {
	size uint64

	// frontier holds the roots of the perfect subtrees, largest first.
	// There is one for each bit that is set in size: a tree of 13 leaves
	// (binary 1101) consists of subtrees with 8, 4 and 1 leaves.
	frontier []tlog.Hash

	// partialTiles has the hashes of the incomplete tile of each level.
	partialTiles [][]byte
	onTile       func(Tile)
}

// NewTree returns the tree of an empty journal. It calls onTile with each
// complete tile, lower levels first, unless onTile is nil. The function may
// keep the tile.
func NewTree(onTile func(Tile)) *Tree {
	if onTile == nil {
		onTile = func(Tile) {}
	}
	return &Tree{onTile: onTile}
}

// Restore returns the tree of the first records of a journal from its complete
// tiles. The number of leaves must be a multiple of 256. It reads at most 255
// tiles for each level. Append continues from there.
func Restore(leaves uint64, tiles Tiles, onTile func(Tile)) (*Tree, error) {
	if leaves%TileWidth != 0 {
		return nil, fmt.Errorf("restore a tree of %d leaves: only a multiple of %d is in finished tiles",
			leaves, TileWidth)
	}

	t := NewTree(onTile)
	t.size = leaves

	// Each complete tile contributes one node to the level above it. The
	// last nodes%TileWidth of these form that level's partial tile.
	for level, nodes := 1, leaves/TileWidth; nodes > 0; level, nodes = level+1, nodes/TileWidth {
		hashes := []byte{}
		for i := nodes - nodes%TileWidth; i < nodes; i++ {
			tile, err := tiles.tile(level-1, i)
			if err != nil {
				return nil, fmt.Errorf("restore a tree of %d leaves: %w", leaves, err)
			}
			h := tile.Root()
			hashes = append(hashes, h[:]...)
		}
		t.setPartialTile(level, hashes)
	}

	t.restoreFrontier()
	return t, nil
}

func (t *Tree) setPartialTile(level int, hashes []byte) {
	for len(t.partialTiles) <= level {
		t.partialTiles = append(t.partialTiles, nil)
	}
	t.partialTiles[level] = hashes
}

// restoreFrontier computes the frontier from the partial tiles, which contain
// all its subtrees.
func (t *Tree) restoreFrontier() {
	for level := len(t.partialTiles) - 1; level >= 0; level-- {
		remaining := t.partialTiles[level]
		for width := tileBytes / 2; width >= tlog.HashSize; width /= 2 {
			if len(remaining) >= width {
				t.frontier = append(t.frontier, root(remaining[:width]))
				remaining = remaining[width:]
			}
		}
	}
}

// Append adds the hash of the next record.
func (t *Tree) Append(leaf tlog.Hash) { t.appendSubtree(0, leaf) }

// appendSubtree adds 256^level leaves by their root. The tree's size must be a
// multiple of that.
func (t *Tree) appendSubtree(level int, node tlog.Hash) {
	t.addNode(level, node)

	// Merge subtrees of equal size, like the carry when adding 1 to a
	// binary number. Nodes at every eighth height also go into a tile.
	height := level * TileHeight
	for n := t.size >> height; n&1 == 1; n >>= 1 {
		node = tlog.NodeHash(t.frontier[len(t.frontier)-1], node)
		t.frontier = t.frontier[:len(t.frontier)-1]
		height++
		if height%TileHeight == 0 {
			t.addNode(height/TileHeight, node)
		}
	}

	t.frontier = append(t.frontier, node)
	t.size += 1 << (level * TileHeight)
}

// addNode adds a hash to the partial tile of a level, and passes the tile on
// once it is complete.
func (t *Tree) addNode(level int, h tlog.Hash) {
	for level >= len(t.partialTiles) {
		t.partialTiles = append(t.partialTiles, nil)
	}
	if t.partialTiles[level] == nil {
		t.partialTiles[level] = make([]byte, 0, tileBytes)
	}

	t.partialTiles[level] = append(t.partialTiles[level], h[:]...)
	if len(t.partialTiles[level]) == tileBytes {
		t.onTile(Tile{Level: level, Index: t.partialTileIndex(level), Hashes: t.partialTiles[level]})
		t.partialTiles[level] = nil
	}
}

// partialTileIndex returns the index of the tile that is being filled on a
// level.
func (t *Tree) partialTileIndex(level int) uint64 {
	return t.size >> (TileHeight * (level + 1))
}

// Size returns the number of leaves, which is the sequence of the newest
// record.
func (t *Tree) Size() uint64 { return t.size }

// Tail returns the newest leaf hashes, which are in no complete tile yet: at
// most 255 of 32 bytes each.
func (t *Tree) Tail() []byte {
	if len(t.partialTiles) == 0 {
		return nil
	}
	return slices.Clone(t.partialTiles[0])
}

// Root returns the root hash (RFC 6962, section 2.1). For an empty tree that is
// the hash of empty text.
func (t *Tree) Root() tlog.Hash {
	if t.size == 0 {
		return emptyRoot()
	}
	h := t.frontier[len(t.frontier)-1]
	for i := len(t.frontier) - 2; i >= 0; i-- {
		h = tlog.NodeHash(t.frontier[i], h)
	}
	return h
}
