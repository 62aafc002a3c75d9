//go:build servers && !race

package incident

import (
	"path"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv/scenariofiles"
	"github.com/leadership-journal/journald/internal/testenv/scenariotest"
)

// The journal of a scenario is converted to a scenario with the same content.
// Its own journal has the same decisions at the same times.
func TestScenarioRoundTrip(t *testing.T) {
	// A journal has no record of heartbeats, nor of a time without an acting
	// instance. The copies of these scenarios expect less.
	unrecorded := []string{
		"a-candidate-that-lives-again-is-elected",
		"a-restart-is-no-all-clear",
		"a-slow-stop-costs-no-other-leader",
		"a-transfer-goes-before-a-confirm-timeout",
		"a-transfer-passes-over-a-dead-standby",
		"a-transfer-waits-for-a-projector",
		"all-were-down-and-one-is-back",
		"an-expired-order-delays-no-confirm-timeout",
		"crashed-leader-is-restarted-at-once",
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
