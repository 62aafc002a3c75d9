package seal

import (
	"fmt"
	"slices"

	"golang.org/x/mod/sumdb/tlog"
)

// Edge returns the hashes that are in no complete tile yet, lower levels first.
// With the size they are all that [Resume] needs.
func (t *Tree) Edge() []byte { return slices.Concat(t.partialTiles...) }

// Resume returns the tree that had this size and [Tree.Edge].
func Resume(size uint64, edge []byte, onTile func(Tile)) (*Tree, error) {
	t := NewTree(onTile)
	t.size = size
	for nodes := size; nodes > 0; nodes /= TileWidth {
		length := int(nodes%TileWidth) * tlog.HashSize
		if len(edge) < length {
			return nil, fmt.Errorf("resume a tree of %d leaves: hashes are missing", size)
		}
		t.partialTiles, edge = append(t.partialTiles, slices.Clone(edge[:length])), edge[length:]
	}
	if len(edge) > 0 {
		return nil, fmt.Errorf("resume a tree of %d leaves: it has too many hashes", size)
	}
	t.restoreFrontier()
	return t, nil
}
