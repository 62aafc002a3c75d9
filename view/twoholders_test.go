package view_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// rule TwoHolders
func TestTwoHoldersMustBothLive(t *testing.T) {
	for _, end := range []string{"silent a", "silent b", "leave a", "leave b"} {
		s := playScript(t, aLeads+"grant b S2 follows=S1; confirm; ready true session=S1 reason=still-holds-lock")
		require.Equal(t, "led TwoHolders", s.state(t))
		require.NoError(t, s.Play(end))
		require.NotContains(t, s.state(t), "TwoHolders", end)
	}
}
