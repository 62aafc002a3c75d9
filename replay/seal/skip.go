package seal

import (
	"bytes"
	"math/bits"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/leadership-journal/journald/journal"
)

// A restored journal skips sequences. Each has a blank leaf, so that the leaf of
// a record stays at its sequence, and proofs are those of any other tree.

// blankNode returns the root of 256^level blank leaves. A blank leaf is the hash of
// an empty text, which [Leaf] never hashes.
func blankNode(level int) tlog.Hash {
	node := tlog.RecordHash(nil)
	for range level * TileHeight {
		node = tlog.NodeHash(node, node)
	}
	return node
}

// BlankTile returns the hashes of a tile that covers only skipped sequences.
func BlankTile(level int) []byte {
	node := blankNode(level)
	return bytes.Repeat(node[:], TileWidth)
}

// SkipTo appends blank leaves until the tree has a size, in at most 510 steps for
// each level. It does not pass on the tiles that equal [BlankTile].
func (t *Tree) SkipTo(size uint64) {
	var blank tlog.Hash
	for level := -1; t.size < size; {
		if next := min(bits.TrailingZeros64(t.size), bits.Len64(size-t.size)-1) / TileHeight; next != level {
			level, blank = next, blankNode(next)
		}
		t.appendSubtree(level, blank)
	}
}

// AppendRecord appends a record's leaf, after the blank ones before it.
func (t *Tree) AppendRecord(r *journal.Record) {
	t.SkipTo(r.Sequence - 1)
	t.Append(Leaf(r))
}
