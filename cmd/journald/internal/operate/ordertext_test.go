package operate

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/view"
)

func TestOrderTextIsPrintable(t *testing.T) {
	var out bytes.Buffer
	o := &operatorCommand{Remote: &cli.Remote{Process: &cli.Process{Out: &out, Err: &out}}, format: "table"}
	require.NoError(t, o.printPreview(&api.DryRun{
		Actor:           "alice\x1b[2J",
		PossibleLeaders: []view.Outcome{{Chances: []view.Eligibility{{Candidate: "web%d"}}}},
	}))
	progress := &handoverProgress{operatorCommand: o}
	require.NoError(t, progress.printRecord(&api.Record{
		Sequence: 1, Kind: "release", Verdict: view.Applied, Event: []byte(`{"data":{"reason":"done\u001b[2J"}}`),
	}))
	var order api.Order
	order.Reason = "late\x1b[2J"
	require.NoError(t, o.report(&order))

	for _, want := range []string{"web%d:", "alice?[2J", "done?[2J", "late?[2J"} {
		require.Contains(t, out.String(), want)
	}
}
