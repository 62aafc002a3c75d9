//go:build servers && !race

package scenario

import (
	"bytes"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv/scenariofiles"
	"github.com/leadership-journal/journald/journal"
)

func TestSkippedRenewalsChangeNothing(t *testing.T) {
	scenariofiles.Run(t, scenariofiles.All, func(t *testing.T, file string) {
		s, err := LoadFile(file)
		require.NoError(t, err)
		requireSameJournal(t.Context(), t, s)
	})
}

// TestScenariosOfTheProjectOnObjectsForEachComponent has the outcome be the
// same where components share no object.
func TestScenariosOfTheProjectOnObjectsForEachComponent(t *testing.T) {
	scenariofiles.Run(t, scenariofiles.All, func(t *testing.T, file string) {
		s, err := LoadFile(file)
		require.NoError(t, err)
		require.NoError(t, Run(t.Context(), s, Options{Backend: split{}}))
	})
}

// TestScenariosFollowTheRules compares the scenario files with the model, but
// for those about matters that it does not cover.
func TestScenariosFollowTheRules(t *testing.T) {
	compared, files := 0, scenariofiles.Find(t, scenariofiles.All)
	files["forgotten"] = "testdata/model/a-forgotten-candidate-gets-another-chance.yaml"
	files["failed grant"] = "testdata/model/a-failed-grant-does-not-resume.yaml"
	files["common silence"] = "testdata/model/a-leave-begins-a-common-silence.yaml"
	files["spared holder"] = "testdata/model/a-newcomer-ends-a-holders-grace.yaml"
	files["replaced lease"] = "testdata/model/a-revoke-drops-a-replaced-lease.yaml"
	files["foreign leave"] = "testdata/model/a-leave-speaks-only-for-joined-components.yaml"
	for name, file := range files {
		s, err := LoadFile(file)
		require.NoError(t, err)
		if !isModeled(s) {
			continue
		}
		compared++
		t.Run(name, func(t *testing.T) {
			w, err := newWorld(t.Context(), s, Options{Backend: simulated{}, Quick: true})
			require.NoError(t, err)
			defer func() { require.NoError(t, w.close()) }()
			c := compareWithModel(w)
			for _, step := range s.steps {
				require.NoError(t, c.run(step), "step %d", step.number)
			}
		})
	}
	require.Greater(t, compared, 40)
}

// isModeled reports whether the model covers a scenario. It knows no observed
// systems, jobs, late or repeated events, frozen instances and locks outside a managed election.
func isModeled(s *Scenario) bool {
	observes := slices.ContainsFunc(s.targets(), func(t journal.Target) bool { return t.Observe || t.Guarded })
	return !observes && !slices.ContainsFunc(s.steps, func(step step) bool {
		isObserved := bytes.Contains(step.value, []byte(`"observer":`)) || bytes.Contains(step.value, []byte(`"observed":`))
		isLate := bytes.Contains(step.value, []byte(`"late":`))
		isJob := bytes.Contains(step.value, []byte(`"job":`)) || bytes.Contains(step.value, []byte(`"defers":`))
		isAgent := bytes.Contains(step.value, []byte(`"leadership-journal.io/agent":`))
		isStall := step.verb == "projector" && scalar(step.value) == "stall"
		isMove := step.verb == "policy" && bytes.Contains(step.value, []byte(`"election":"managed"`))
		return isObserved || isMove || isJob || isLate || isAgent || isStall || step.verb == "redeliver"
	})
}
