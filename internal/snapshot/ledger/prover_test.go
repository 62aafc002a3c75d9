//go:build long || servers

package ledger_test

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/snapshot/ledger"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
)

// A journal that was restored from a backup can reach the same size again with
// other records.
func TestProverTellsTreesOfOneSizeApart(t *testing.T) {
	prover := ledger.NewProver(newTestLedger(t).store)
	for _, content := range []string{"lost", "restored"} {
		leaf := seal.Leaf(&journal.Record{Raw: []byte(content)})
		tree := seal.NewTree(nil)
		tree.Append(leaf)
		tree.Append(leaf)
		newest := &ledger.Signed{Checkpoint: seal.Checkpoint{Size: 2, Root: tree.Root()}, Tail: bytes.Repeat(leaf[:], 2)}

		proof, err := prover.ProveRecord(t.Context(), newest, 2, 1)
		require.NoError(t, err)
		require.NoError(t, newest.Includes(1, leaf, proof), content)
	}
}
