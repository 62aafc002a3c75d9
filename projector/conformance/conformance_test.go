package conformance_test

import (
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/projector/conformance"
)

// bugVariable names the bug of the reference target, see [target].
const bugVariable = "CONFORMANCE_BUG"

func TestReference(t *testing.T) { reference().Run(t) }

func TestReferencePerComponent(t *testing.T) {
	s := reference()
	s.New, s.Repeats = func(testing.TB) conformance.Object { return perComponentStore{newStore("")} }, true
	s.Run(t)
}

func TestReferenceWithTrouble(t *testing.T) {
	for name, once := range map[string]bool{"each write": false, "all checks at once": true} {
		t.Run(name, func(t *testing.T) {
			s := reference()
			s.Repeats, s.Parallel, s.Amid = true, true, &conformance.Trouble{Strike: strike, Once: once}
			s.Run(t)
		})
	}
}

func reference() conformance.Suite {
	bug := os.Getenv(bugVariable)
	s := conformance.Suite{
		New:       func(testing.TB) conformance.Object { return newStore(bug) },
		NewServer: func(testing.TB) conformance.Server { return &memoryServer{bug: bug} },
		Visible:   func(l journal.LeaderInfo) journal.LeaderInfo { return l },
	}
	if bug != "" {
		s.Patience = time.Second // these runs fail: do not wait long
	}
	return s
}

func strike(_ testing.TB, objects []conformance.Object, write func()) {
	for i, o := range objects {
		o.(*store).strike(i)
	}
	write()
}

type perComponentStore struct{ *store }

func (s perComponentStore) Target(testing.TB) projector.Target {
	return &target{store: s.store, perComponent: true}
}

// TestSuiteDetectsBugs runs the suite on targets with one bug each, in a
// process of its own.
func TestSuiteDetectsBugs(t *testing.T) {
	for _, bug := range []string{
		"ignores the fence", "withdraws without the fence", "returns no revision with a refusal", "writes without a difference", "does not write the sequence", "writes without a condition",
		"writes in two steps", "removes the rest of the object", "withdraws all entries", "withdraws settled entries", "ignores Fresh", "reports an unknown outcome as a failure",
		"reports an unknown outcome as success", "reports no gap", "reads before the gap", "reports every change", "does not report a lower fence", "does not report missing entries",
		"does not reconnect", "ignores errors of report", "reads from the cache", "reads no fence", "reads in another order",
		"ignores the end of the context", "returns an empty state after an error", "writes during a read", "reports only the newest change",
		"leaves a watch at its end", "leaves a watch at a reconnect", "leaves a watch at a deletion", "resumes at a lost revision",
	} {
		t.Run(bug, func(t *testing.T) { requireDetected(t, bug, "TestReference") })
	}
	for _, bug := range []string{"reports a lost answer as a failure", "reports a lost answer as success"} {
		t.Run(bug, func(t *testing.T) { requireDetected(t, bug, "TestReferenceWithTrouble") })
	}
}

func requireDetected(t *testing.T, bug, test string) {
	t.Parallel()
	run := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+test+"$", "-test.failfast")
	run.Env = append(os.Environ(), bugVariable+"="+bug)
	output, err := run.CombinedOutput()
	var failed *exec.ExitError
	require.ErrorAs(t, err, &failed, "the suite did not detect the bug:\n%s", output)
	require.Contains(t, string(output), "--- FAIL: "+test+"/", "%s", output)
}
