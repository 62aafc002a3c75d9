package seal_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/leadership-journal/journald/replay/seal"
)

func TestSkipEqualsBlankLeaves(t *testing.T) {
	for _, sizes := range [][2]uint64{{0, 256}, {1, 2}, {255, 257}, {300, 65536}, {512, 140000}} {
		slow := seal.NewTree(nil)
		for i := range sizes[0] {
			slow.Append(tlog.RecordHash([]byte{byte(i)}))
		}
		fast, err := seal.Resume(slow.Size(), slow.Edge(), nil)
		require.NoError(t, err)
		for fast.SkipTo(sizes[1]); slow.Size() < sizes[1]; {
			slow.Append(tlog.RecordHash(nil))
		}
		require.Equal(t, slow.Root(), fast.Root(), sizes)
		require.Equal(t, slow.Edge(), fast.Edge(), sizes)
	}
}
