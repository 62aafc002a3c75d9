package ledger

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/leadership-journal/journald/replay/seal"
)

// ErrUnsealed reports that no checkpoint covers the requested records yet.
var ErrUnsealed = errors.New("not sealed yet")

// Prover produces Merkle proofs (RFC 6962) with which an auditor can check the
// journal against a signed checkpoint without downloading it. It reads only the
// stored hashes, never the journal, so a record that was changed after sealing
// does not match its proof.
//
// Call [Prover.Newest] first and pass the result to the other methods, so that
// the proof and the checkpoint belong together even while the journal grows. A
// Prover is safe for concurrent use.
type Prover struct {
	store *Store

	mu   sync.Mutex // guards tree
	tree *seal.Tree // tree of the checkpoint that was used last
}

// NewProver returns a prover that reads a store.
func NewProver(s *Store) *Prover { return &Prover{store: s} }

// Newest returns the newest checkpoint. The error wraps [ErrNone] if there is
// none.
func (p *Prover) Newest(ctx context.Context) (*Signed, error) { return p.store.Newest(ctx) }

// ProveRecord returns the proof that a record is among the first size records;
// see [seal.Checkpoint.Includes]. The error wraps [ErrUnsealed] if the
// checkpoint newest has fewer records.
func (p *Prover) ProveRecord(
	ctx context.Context, newest *Signed, size, sequence uint64,
) (tlog.RecordProof, error) {
	tree, err := p.treeOf(ctx, newest, max(size, sequence))
	if err != nil {
		return nil, err
	}
	return tree.ProveRecord(size, sequence, p.store.Tiles(ctx))
}

// ProveTree returns the proof that newest extends the tree of the first
// olderSize records; see [seal.Checkpoint.Extends]. The error wraps
// [ErrUnsealed] if newest has fewer records.
func (p *Prover) ProveTree(
	ctx context.Context, newest *Signed, olderSize uint64,
) (tlog.TreeProof, error) {
	tree, err := p.treeOf(ctx, newest, olderSize)
	if err != nil {
		return nil, err
	}
	return tree.ProveTree(newest.Size, olderSize, p.store.Tiles(ctx))
}

// treeOf returns the Merkle tree of a checkpoint, which must cover at least
// minSize records. The tree is cached, so callers must not modify it.
func (p *Prover) treeOf(ctx context.Context, newest *Signed, minSize uint64) (*seal.Tree, error) {
	if minSize > newest.Size {
		return nil, fmt.Errorf("%w: the newest checkpoint has %d records", ErrUnsealed, newest.Size)
	}

	p.mu.Lock()
	defer p.mu.Unlock()
	if p.tree != nil && p.tree.Size() == newest.Size && p.tree.Root() == newest.Root {
		return p.tree, nil
	}

	// The store has the hashes in blocks of 256 (tiles). The remainder
	// comes with the checkpoint.
	tiledSize := newest.Size - newest.Size%seal.TileWidth
	tree, err := p.store.restoreTree(ctx, tiledSize, nil)
	if err != nil {
		return nil, err
	}
	for tail := newest.Tail; len(tail) > 0; tail = tail[tlog.HashSize:] {
		tree.Append(tlog.Hash(tail[:tlog.HashSize]))
	}

	if tree.Root() != newest.Root {
		return nil, fmt.Errorf("the tiles in the bucket %s: %w: they are not under the newest checkpoint",
			Bucket, seal.ErrAltered)
	}
	p.tree = tree
	return tree, nil
}
