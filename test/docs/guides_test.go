// Package docs_test follows the guides, and generates docs/reference. Commands
// that need Kubernetes run in test/integrations/deploy, and builds in test/release.
package docs_test

import (
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv/docpage"
	"github.com/leadership-journal/journald/test/testenv/journald"
)

const root = "../../"

var program journald.Program

// longLease keeps a leader of getting-started.md in place on a busy machine.
const longLease = "JOURNALD_DEFAULTS_POLICY_LEASE_DURATION=2m"

func TestMain(m *testing.M) { os.Exit(program.Run(m)) }

func newShell(t *testing.T) *docpage.Shell {
	t.Parallel()
	return docpage.NewShell(t, program.Command(t.Context()).Path)
}

func page(t *testing.T, name string, headings ...string) []docpage.Step {
	return docpage.Read(t, root+"docs/"+name+".md", headings...)
}

func follow(s *docpage.Shell, commands ...string) {
	for _, command := range commands {
		s.Follow([]docpage.Step{{Command: command}})
	}
}

// serve starts a server with the leader web-1 of demo/web. Nothing expires
// during a test.
func serve(s *docpage.Shell) {
	for _, key := range []string{"HEALTH_HOLD_DOWN", "HEALTH_STALE_AFTER", "CONFIRM_WITHIN"} {
		s.Env = append(s.Env, "JOURNALD_DEFAULTS_POLICY_"+key+"=1h")
	}
	follow(s, "journald serve &", "journald check")
	s.Await("journald get events --kind takeover", "… takeover …") // only then a stop seals the records
	follow(s,
		"journald publish grant demo/web candidate=web-1 session=S1",
		"journald publish confirm demo/web candidate=web-1 session=S1 address=http://web-1:8080")
}

func TestDemos(t *testing.T) {
	s := newShell(t)
	s.Run("journald demo && journald demo failover")
	require.Contains(t, s.Run("journald demo flink"), "jm-1 has led since")
	require.Contains(t, s.Run("journald demo druid"), "overlord-1 has led since")
}

// firstSteps returns the part of the tutorial that needs nothing but journald.
func firstSteps(t *testing.T) []docpage.Step {
	return page(t, "guides/getting-started",
		"Start the server", "Publish a leader", "Fail over", "If you have no election yet", "Kill the leader", "Clean up")
}

func TestGettingStarted(t *testing.T) { newShell(t).Follow(firstSteps(t)) }

// A reader may start the server of a guide while make run is still running.
func TestSecondServer(t *testing.T) {
	s := newShell(t)
	serve(s)
	_, err := s.Try("journald serve --data other")
	require.ErrorContains(t, err, s.Expand("listen on 127.0.0.1:8086: bind: "))
	require.ErrorContains(t, err, "is another journald running?")
	_, err = s.Try("journald serve --listen 127.0.0.1:8087")
	require.ErrorContains(t, err, "in use by another process")

	follow(s, "kill -9 %1", "journald serve &")
	s.Await("journald get leaders", "demo/web confirmed web-1 …")
}
