//go:build !race

package segment

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/snapshot"
	"github.com/leadership-journal/journald/replay/seal"
)

func TestLimits(t *testing.T) {
	_, a := written(t, journalOf(t, "a", 1100, 0), 1100)
	o := a.catalog()[0]
	for _, change := range []func(*header){
		func(h *header) { h.Frames = make([]frame, maxParts+1) },
		func(h *header) { h.Tiles = make([]seal.Tile, maxParts+1) },
		func(h *header) { h.Frames = []frame{{First: 1, Last: 1100, Size: 1}} },
	} {
		h, err := a.readHeader(t.Context(), o)
		require.NoError(t, err)
		change(h)
		text, err := a.codec.encodeHeader(h)
		require.NoError(t, err)
		_, err = a.codec.decodeHeader(o, text)
		require.ErrorContains(t, err, "more than 1024")
	}
	_, err := a.GetSnapshot(t.Context(), snapshot.Snapshot{Bytes: maxSnapshotSize + 1})
	require.ErrorIs(t, err, snapshot.ErrDamaged)
}
