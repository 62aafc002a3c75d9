//go:build servers && !race

package incident

import (
	"math/rand/v2"
	"path"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/replay"
	"github.com/leadership-journal/journald/test/testenv/scenariofiles"
	"github.com/leadership-journal/journald/test/testenv/scenariotest"
)

// The journal of a scenario is converted to a scenario with the same content.
// Its own journal has the same decisions at the same times.
func TestScenarioRoundTrip(t *testing.T) {
	// A journal has no record of heartbeats, nor of a time without an acting
	// instance. The copies of these scenarios expect less.
	unrecorded := []string{
		"a-candidate-that-lives-again-is-elected",
		"a-crash-loop-resumes-after-an-outage",
		"a-crash-loop-spans-an-outage",
		"a-newcomer-ends-a-common-silence",
		"a-quick-restart-hides-no-death",
		"a-restart-is-no-all-clear",
		"a-restarted-leader-ignores-its-order",
		"a-silent-leader-is-left-alone",
		"a-slow-stop-costs-no-other-leader",
		"a-transfer-goes-before-a-confirm-timeout",
		"a-transfer-passes-over-a-dead-standby",
		"a-transfer-waits-for-a-projector",
		"all-were-down-and-one-is-back",
		"an-expired-order-delays-no-confirm-timeout",
		"crashed-leader-is-restarted-at-once",
		"dead-standby-under-a-long-lease",
		"the-only-successor-dies-in-a-pause",
	}
	for name, file := range scenariofiles.Find(t, scenariofiles.All) {
		if slices.Contains(unrecorded, path.Base(name)) {
			continue
		}
		t.Run(name, func(t *testing.T) {
			records := scenariotest.File(t, file)
			f, err := Write(t.Context(), records, Options{Group: "g", Name: path.Base(name)})
			require.NoError(t, err)
			require.Zero(t, f.Weakened, "%s", f.Text)
			require.Empty(t, f.Omitted, "%s", f.Text)
			require.Equal(t, describeDecisions(records), describeDecisions(scenariotest.Text(t, string(f.Text))), "%s", f.Text)
		})
	}
}

// In a real journal there is a little time between related records.
func TestDelayedRecords(t *testing.T) {
	weakened, all := []string{}, selectFiles(t)
	for name, file := range all {
		records := scenariotest.File(t, file)
		random := rand.New(rand.NewPCG(7, uint64(len(records))))
		delay := time.Duration(0)
		for i := range records {
			delay += time.Duration(random.IntN(int(9 * time.Millisecond)))
			records[i].Time = records[i].Time.Add(delay)
		}
		f, err := Write(t.Context(), records, Options{Group: "g", Name: path.Base(name)})
		require.NoError(t, err, name)
		if f.Weakened > 0 {
			weakened = append(weakened, name)
		}
	}
	require.Less(t, 10*len(weakened), len(all), "weakened: %v", weakened)
}

// The range starts in the middle of an incident. Most of it happens in the run
// as well.
func TestRangeOfJournal(t *testing.T) {
	weakened, all := []string{}, selectFiles(t)
	for name, file := range all {
		records := scenariotest.File(t, file)
		half := Options{
			Group: "g",
			Name:  path.Base(name),
			From:  replay.Position{Sequence: records[len(records)/2].Sequence},
		}
		f, err := Write(t.Context(), records, half)
		require.NoError(t, err, name)
		if f.Weakened > 0 {
			weakened = append(weakened, name)
			require.Contains(t, string(f.Text), "  # This version differs from the journal, which has: ")
		}
	}
	require.Less(t, 2*len(weakened), len(all), "weakened: %v", weakened)
}
