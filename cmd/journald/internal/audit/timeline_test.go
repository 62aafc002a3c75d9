package audit

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/replay"
)

// Durations are rounded.
func TestReplayDurations(t *testing.T) {
	told := timelinePrinter{command: &replayCommand{Source: &cli.Source{Remote: &cli.Remote{Process: &cli.Process{}}}}}
	var out, errs bytes.Buffer
	told.command.Out, told.command.Err, told.command.gaps = &out, &errs, true
	require.NoError(t, told.printFunc()(&replay.Entry{
		Group: "g", Component: "rest", Sequence: 1, Lasted: policy.Duration(38965), Reason: "left", Name: "jm-1 leads",
	}))
	require.Regexp(t, `39µs +g/rest\n  left; jm-1 leads\n$`, out.String(), "it is not kept until the end")
	summary := &replay.Summary{Components: []replay.Totals{{
		Group: "g", Component: "rest", Leaderless: 112988322522, Gaps: 2, LongestGap: 112988283557, Unconfirmed: 207171470, Unmeasured: 1,
	}}}
	require.NoError(t, told.printSummary(summary))
	require.NotContains(t, out.String(), "not confirmed", "of many components that is noise")
	told.options.Component = "rest"
	require.NoError(t, told.printGapTotals(summary))
	require.Contains(t, cli.OneLine(out.String()), "g/rest: no leader for at least 1m52.988s, in 2 gaps; "+
		"an elected leader was not confirmed for 207ms; the holder of 1 term had stopped before its end was recorded, usually by less than the length of a lease.")
}
