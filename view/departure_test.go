package view_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// rule Departure
func TestSilentLeaderDepartsOnlyAfterItsTerm(t *testing.T) {
	for _, end := range []string{"grant c S2; confirm", "withdraw ends=true"} {
		s := playScript(t, aLeads+"silent a; silent b; wait 24h")
		s.state(t)
		require.True(t, s.group().Candidates["a"].IsMember(), "the leader")
		require.False(t, s.group().Candidates["b"].IsMember(), "the standby")

		require.NoError(t, s.Play(end))
		s.state(t)
		require.False(t, s.group().Candidates["a"].IsMember(), end)
	}
}
