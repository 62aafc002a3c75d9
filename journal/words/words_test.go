package words

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

func TestHoldersStayDistinct(t *testing.T) {
	const first, second = "_60b484e8-d2fd-4925-afc7-fd3f5f4cc10c", "_ec8f7d48-abaf-4af3-b5e1-3cdf99aa1e82"
	require.Equal(t, []string{"cp-1 leads.", "cp-2 and cp-1", "my_name"},
		ShortenIDs([]string{"cp-1" + first + " leads.", "cp-2" + second + " and cp-1" + first, "my_name"}))
	require.Equal(t, []string{"vm_60b4", "vm_ec8f"}, ShortenIDs([]string{"vm" + first, "vm" + second}))
}

func TestTimes(t *testing.T) {
	now := time.Date(2026, 8, 2, 1, 0, 0, 0, time.FixedZone("", 2*3600))
	require.Equal(t, "from 2026-07-31 23:59:58 UTC to 00:00:16 UTC.", ShortenTimes("from 2026-07-31T23:59:58Z to 2026-08-01T00:00:16Z.", now))
	for length, want := range map[string]string{"39ms": "39 ms", "18.34s": "18.3 s", "18s": "18 s", "10m": "10 min", "2h10m": "2 h 10 min", "72h": "3 days"} {
		d, err := time.ParseDuration(length)
		require.NoError(t, err)
		require.Equal(t, want, Duration(d))
	}
}

func TestEndings(t *testing.T) {
	for ending, want := range map[Ending]Cause{
		{}:                             {"superseded", Unclear, "was replaced: it had not reported that it stopped", ""},
		{Reason: "expired"}:            {"expired", Failover, "stopped renewing", ""},
		{Reason: "yielded: disk full"}: {"yielded", Unclear, "stepped down: disk full", ""},
		{Reason: "shutdown"}:           {"released", Handover, "shut down", ""},
		{Reason: "a word of its own"}:  {"a word of its own", Unclear, "lost leadership: a word of its own", ""},
		{IsReleased: true, Release: "failed: disk full"}:                     {"failed", Failover, "failed: disk full", ""},
		{Reason: "expired", Found: Rollout, FoundReason: "R"}:                {"rollout", Failover, "stopped renewing: R", ""},
		{Reason: "released", Found: Rollout, FoundReason: "R"}:               {"rollout", Handover, "stepped down: R", ""},
		{Reason: "expired", Yield: journal.YieldTransfer, YieldReason: "T"}:  {"expired", Failover, "stopped renewing: it had been told to step down because T", ""},
		{Reason: "yielded", Yield: journal.YieldUnhealthy, YieldReason: "U"}: {"unhealthy", Failover, "stepped down: U", ""},
		{Reason: Taken, Yield: journal.YieldTransfer, YieldReason: "T"}: {
			"transfer", Handover, "lost its lock to journald: it had been told to step down because T", "",
		},
	} {
		require.Equal(t, want, ending.Cause())
	}
}
