package view_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/view"
)

func neverHeard(view.Holder) (uint64, bool) { return 0, false }

// The leader dies while journald is down, and its heartbeats are lost with the server.
func TestDeathDuringAnOutage(t *testing.T) {
	for join, isMissed := range map[string]bool{"join a": false, "join a heartbeats=true": true, "join a; health a pass": true} {
		s := playScript(t, join+"; grant a S1; confirm; wait 2h")
		s.Live.Since, s.Live.LastActive, s.Live.LastHeartbeat = s.Now, epoch.Add(time.Hour), neverHeard
		require.NoError(t, s.Play("silent a; wait 90s; decide"))
		require.Equal(t, isMissed, s.web().IsSilent(), join)
		if isMissed {
			require.Equal(t, epoch.Add(time.Hour-90*time.Second), s.group().UnobservedSince(s.web()))
		} else {
			require.Equal(t, epoch, s.group().LastHeard(s.web(), s.Live))
		}
	}
}

func TestSilenceFromBeforeAnUpgrade(t *testing.T) {
	s := playScript(t, "takeover 6; join a; health a pass; grant a S1; confirm; silent a; wait 90s; decide")
	require.False(t, s.web().IsSilent())
	s.Live.LastHeartbeat = neverHeard
	require.NoError(t, s.Play("takeover 7; alive a; decide"))
	require.True(t, s.web().IsSilent())
	require.NoError(t, s.Play("wait 1s; health a pass; decide"))
	require.False(t, s.web().IsSilent())
	require.Empty(t, s.web().Alerts)
}

// A managed leader whose lease has expired is known to have stopped.
func TestSilenceEndsWithTheLease(t *testing.T) {
	for heartbeats, want := range map[string]bool{"silent a": true, "overdue a; silent a": false} {
		s := playScript(t, "policy managed leaderlessAfter=1h; join a; decide; confirm; wait 90s; "+heartbeats+"; decide")
		require.Equal(t, want, s.web().IsSilent(), heartbeats)
	}
}
