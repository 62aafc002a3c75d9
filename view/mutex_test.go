package view_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// rule Mutex
func TestMutex(t *testing.T) {
	const (
		note     = "watch target=l gap=true "
		taken    = aIsSeen + note + "use=mutex; "
		stays    = "wait 60s; " + note + "use=election; "
		released = "revoke end=released by=observer/o; "
		lapses   = "revoke expired end=lapsed lease.renewed=@-60s by=observer/o; "
		later    = "wait 30s; "
	)
	requireStates(t, []decisionCase{
		{"released", taken + released + "| wait 1h", "not-wanted | not-wanted"},
		{"killed", taken + "revoke end=unmeasured by=observer/o; " + later, "not-wanted"},
		{"killed, with a long lease", taken + stays + "wait 2s; " + lapses + later, "not-wanted"},
		{"held while its observer is blind", "join b heartbeats=true; " + taken + goesBlind + "wait 90s", "unknown NotObserved"},
		{"an election is released", taken + stays + released + later, "down NoLeader"},
		{"or lapses", taken + stays + "wait 60s; " + lapses + later, "down NoLeader"},
		{"it stays one", taken + stays + strings.Repeat(released+taken+"wait 11s; ", 100) + lapses + later, "down NoLeader"},
		{"until forget", taken + stays + released + "withdraw session=S2 ends=true; " + taken + released + later, "not-wanted"},
		{"a long term before the upgrade", "takeover 8; " + aIsSeen + "wait 60s; " + released + "takeover 9; " + taken + released + later, "down NoLeader"},
		{"exclude outranks a candidate", "join b heartbeats=true; " + aIsSeen + released + later + "|" + note + "use=excluded", "down NoLeader | not-wanted"},
	})
	require.Empty(t, playScript(t, strings.Repeat(taken+released+"wait 5s; decide; ", 20)).web().Alerts)
	free := playScript(t, taken+released)
	require.Contains(t, free.group().WhyUnwanted(free.web()), "counts as a mutex")
	require.True(t, playScript(t, taken+released+later+"decide").web().HasEnded())
	require.True(t, playScript(t, "policy onRevoke=clear; "+taken+released).web().HasEnded())
	require.Contains(t, playScript(t, aIsSeen+released+note+"obstacle=stuck; "+later+"decide").web().Alerts[0].Reason, "stuck")
}
