//go:build long || servers

package ledger

import (
	"context"

	"github.com/leadership-journal/journald/replay/seal"
)

// Pending returns the tiles that a sealer has to store after this many records.
func Pending(leaves int) []seal.Tile {
	s := &Sealer{}
	tree := seal.NewTree(s.addPendingTile)
	for range leaves {
		tree.Append([32]byte{})
	}
	return s.pendingTiles
}

// Check runs a single check.
func (c *Checker) Check(ctx context.Context) error { return c.check(ctx) }

// ParseSigned exports parseSigned for the fuzz test.
func ParseSigned(value []byte) (*Signed, error) { return parseSigned(value) }

// CompleteLeaves exports completeLeaves.
func (s *Store) CompleteLeaves(ctx context.Context) (uint64, error) { return s.completeLeaves(ctx) }
