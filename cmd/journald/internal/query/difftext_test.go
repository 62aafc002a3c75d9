package query

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view/compare"
)

func TestDifferenceText(t *testing.T) {
	now := time.Date(2026, 12, 1, 12, 0, 0, 0, time.UTC)
	must := &api.TargetContent{Sequence: 12, Leader: &journal.LeaderInfo{Session: "S1", Address: "http://a"}}
	nobody := &api.TargetContent{Sequence: 12}
	failing := api.PushState{
		State: "failing", Due: true, Attempts: 3, Error: "refused", FailedAt: now.Add(-10 * time.Second),
		RetryAfter: policy.Duration(30 * time.Second), OutOfSyncSince: now.Add(-time.Minute),
	}
	forGood, before, late := failing, failing, failing
	forGood.ErrorIsPermanent, before.Attempts, late.RetryAfter = true, 0, policy.Duration(time.Second)
	for name, c := range map[string]struct {
		row  api.DiffRow
		says string
	}{
		"a push is due": {
			api.DiffRow{Reason: compare.Outdated, Actual: must, Expected: must, Push: &api.PushState{State: "pending", Due: true}},
			"it shows http://a (session S1), expected is http://a (session S1) of record 12. A write is pending.",
		},
		"a push of the intent before failed": {
			api.DiffRow{Reason: compare.Missing, Actual: nobody, Expected: must, Push: &before},
			"it shows nobody, expected is http://a (session S1) of record 12. Out of sync for 1m0s. A write is pending.",
		},
		"pushes fail": {
			api.DiffRow{Reason: compare.Missing, Actual: nobody, Expected: must, Push: &failing},
			"it shows nobody, expected is http://a (session S1) of record 12. Out of sync for 1m0s. " +
				"Attempt 3 failed, the next one is in 20s: refused.",
		},
		"pushes are refused": {
			api.DiffRow{Reason: compare.Missing, Actual: nobody, Expected: must, Push: &forGood},
			"Attempt 3 failed permanently, the next one is in 20s: refused.",
		},
		"the wait is over": {
			api.DiffRow{Reason: compare.Missing, Actual: nobody, Expected: must, Push: &late},
			"Attempt 3 failed, the next one is now: refused.",
		},
		"nobody told of it": {
			api.DiffRow{Reason: compare.OtherLeader, Actual: must, Expected: must, Push: &api.PushState{State: "in-sync"}},
			"It was changed just now, or the watch of the target is broken",
		},
		"the sequence": {
			api.DiffRow{Reason: compare.LowerSequence, Actual: &api.TargetContent{Sequence: 8, Leader: must.Leader}, Expected: must},
			"it shows http://a (session S1), as expected, but with sequence 8 instead of 12 or higher.",
		},
		"another journal": {
			api.DiffRow{Reason: compare.Ahead, Actual: &api.TargetContent{Sequence: 99}, Expected: must, Push: &failing},
			"it shows nobody with sequence 99, which is higher than that of this journal; expected is http://a (session S1)." +
				" Out of sync for 1m0s. journald does not overwrite it",
		},
		"a foreign entry": {
			api.DiffRow{Reason: compare.Foreign, Actual: must, Expected: &api.TargetContent{}},
			"it shows http://a (session S1), expected is nobody. journald did not write it, and leaves it unchanged",
		},
		"a guarded object's": {
			api.DiffRow{Reason: compare.OtherLeader, Guarded: true, Actual: must, Expected: must, Push: &api.PushState{State: "in-sync"}},
			"Another system owns this object",
		},
		"superseded": {
			api.DiffRow{Reason: compare.OtherLeader, Actual: must, Expected: must, Push: &api.PushState{State: "drifted", Error: "99, not 12"}},
			"It stays until the next change: 99, not 12.",
		},
	} {
		t.Run(name, func(t *testing.T) {
			c.row.State = compare.Differs
			require.Contains(t, differenceText(&c.row, now), c.says)
		})
	}
}

func TestManyDifferences(t *testing.T) {
	var told strings.Builder
	d := &diffCommand{Remote: &cli.Remote{Process: &cli.Process{Err: &told}}}
	rows := make([]api.DiffRow, maxExplained+5)
	for i := range rows {
		rows[i].State = api.Unreachable
	}
	d.explainRows(rows, time.Now())
	require.Equal(t, maxExplained+1, strings.Count(told.String(), "\n"))
	require.Contains(t, told.String(), "The table has more differences")
}
