//go:build servers && !race

package main

import (
	"testing"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/replay/whatif"
)

func TestWhatif(t *testing.T) {
	t.Parallel()
	l := newTestJournal(t)
	file := l.file(l.records, nil)
	ask := func(text string, args ...string) result {
		return call(t.Context(), "", nil, append([]string{"whatif", "--policy", otherPolicy(t, text), "--file", file}, args...)...)
	}
	for _, same := range []string{"graceAfterErase: 7s\n", "", "# nothing yet\n", "health:\nconfirmWithin:\n"} {
		r := ask(same)
		require.Equal(t, cli.ExitOK, r.code, r.out+r.err)
		require.Empty(t, r.out)
		require.Contains(t, r.err, "3002 records: no difference.")
		require.Contains(t, r.err, "is unknown")
	}

	r := ask("confirmWithin: 1s\nleaderlessAfter: 1s\nhealth: {failureThreshold: 1}\n")
	require.Equal(t, cli.ExitNegative, r.code, r.err)
	require.Regexp(t, `(?m)^\S+/\S+, an estimate from record \d+ on \(\S+\)$`, r.out)
	require.Regexp(t, `(?m)^  \S+ after \d+: alert \w+( is added|, .* earlier)$`, r.out)
	require.Regexp(t, `alerts: \d+ instead of \d+`, cli.OneLine(r.err))

	r = ask("leaderlessAfter: 1s\n", "-o", "json")
	var report whatif.Report
	require.NoError(t, json.Unmarshal([]byte(r.out), &report))
	require.NotEmpty(t, report.Components)
	require.EqualValues(t, 3002, report.Records)

	r = ask("leaderlessAfter: 1s\n", "no-such-group")
	require.Equal(t, cli.ExitNegative, r.code, "nothing would have differed for whom nobody knows, which is no answer")
	require.Contains(t, r.err, `the journal has no record of this group: "no-such-group"`)
	require.Empty(t, r.out)
}
