// Package docs_test follows the guides, and generates docs/reference. Commands
// that need Kubernetes run in test/integrations/deploy, and builds in test/release.
package docs_test

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv/docpage"
	"github.com/leadership-journal/journald/internal/testenv/journald"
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
	s.Follow(page(t, "reference/command-line", "Demos"))
	require.Contains(t, s.Run("journald demo flink"), "jm-1 has led since")
	require.Contains(t, s.Run("journald demo druid"), "overlord-1 has led since")
}

func TestGettingStarted(t *testing.T) { newShell(t).Follow(page(t, "guides/getting-started")) }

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

func TestOperations(t *testing.T) {
	s := newShell(t)
	s.Env = append(s.Env, longLease)
	s.Follow(page(t, "guides/getting-started", "Start the server", "Publish a leader", "Fail over", "If you have no election yet"))
	s.Follow(page(t, "operations/monitoring"))
	s.Follow(page(t, "operations/maintenance", "Move leadership"))
	s.Follow(page(t, "reference/command-line", "Scripts"))
	s.Follow(page(t, "operations/maintenance",
		"Exclude a candidate, or pause a group", "Drain", "Schedule a transfer", "Retire a candidate or a component"))
	s.Await("journald history jobs/worker", "… worker-3 …\n… worker-2 …\n… worker-1 …")
}

func TestCronJob(t *testing.T) {
	s := newShell(t)
	s.Follow(page(t, "guides/run-a-cron-job"))
	require.NotContains(t, s.Run("journald history shop/backup"), "cron-2")
	require.Equal(t, "again\n", s.Run("journald run shop/backup --name cron-2 --wait 1m -- echo again"))
}

func TestHistory(t *testing.T) {
	s := newShell(t)
	serve(s)
	now := func() string { return time.Now().UTC().Format(time.RFC3339Nano) }
	began := now()
	s.Run(`for name in jm-1 jm-2; do
		journald publish join flink-prod candidate=$name incarnation=1 components=restserver
	done
	journald publish grant flink-prod/restserver candidate=jm-1 session=S1
	for run in 1 2 3; do
		journald publish health flink-prod candidate=jm-2 incarnation=1 check=disk run=$run status=pass
		journald publish health flink-prod candidate=jm-1 incarnation=1 check=disk run=$run status=fail reason=full
	done`)
	s.Await("journald get events --kind yield", "… yield …")
	s.Run(`journald publish revoke flink-prod/restserver session=S1 reason=yield
	journald publish grant flink-prod/restserver candidate=jm-2 session=S2
	journald publish confirm flink-prod/restserver candidate=jm-2 session=S2 address=http://jm-2
	journald export | gzip > journal.jsonl.gz`)
	s.Replace = []string{"2026-08-01T03:00:00Z", began, "2026-08-01T03:12:00Z", now(), "2026-08-01T04:00:00Z", now()}
	steps := page(t, "guides/explain-a-failover")
	for i := range steps {
		if start, _, found := strings.Cut(steps[i].Text, " since "); found {
			steps[i].Text = start + " …" // the sequences are examples
		}
	}
	s.Follow(steps)
	s.Follow(page(t, "reference/history"))
	s.Await("journald replay --file journal.jsonl.gz --summary", "flink-prod/restserver…")
}

// Two scripts stand in for the JobManagers. With make interop, test/integrations/flinkha runs the
// same commands beside Flink itself.
func TestFlink(t *testing.T) {
	s := newShell(t)
	s.Replace = []string{"jobs/worker", "my-flink/restserver", "jobs", "my-flink", "worker-", "jobmanager-"}
	s.Env = append(s.Env, longLease)
	s.Follow(page(t, "guides/getting-started", "Start the server", "If you have no election yet"))
	s.Follow(page(t, "guides/flink", "Reports to journald"))
}

func TestDruid(t *testing.T) {
	s := newShell(t)
	s.Link(root + "deploy")
	s.Replace = []string{"/var/lib/", "./"}
	s.StandIns["journald serve"] = func(command string) { s.Start(command) }
	s.Follow(page(t, "guides/druid", "With journald"))
	s.Await("journald get groups", "druid …")
}

func TestConfiguration(t *testing.T) {
	s := newShell(t)
	s.Follow(page(t, "operations/configure"))
	s.Await("journald get groups", "flink-prod …")
}

func TestAgent(t *testing.T) {
	s := newShell(t)
	s.Follow(page(t, "guides/agent", "Start the server", "Start an agent"))
	steps := page(t, "guides/agent", "A program with its own election")
	s.Follow(steps[:1])
	s.Replace = []string{"/var/druid", s.Dir}
	s.Write("agent.yaml", s.Run("cat agent.yaml")) // with this test's disk and addresses
	s.Follow(steps[1:])
	s.Await("journald get candidates druid-prod", "…http://node-a:8090 …")
}

func TestExport(t *testing.T) {
	s := newShell(t)
	serve(s)
	s.Link("testdata/audit.log")
	s.Link(root + "replay/foreign/testdata/patroni-history.json")
	s.Replace = []string{
		"history.json", "patroni-history.json",
		"2026-08-01T00:00:00Z", time.Now().UTC().Format(time.RFC3339Nano),
	}
	s.Follow(page(t, "reference/export"))

	require.Contains(t, s.Run("gunzip < july.jsonl.gz"), "http://web-1:8080")
	require.NotContains(t, s.Run("cat for-auditors.jsonl"), "http://web-1:8080")
	require.Contains(t, s.Run("journald replay --file leaders.jsonl"), "node-2")
	follow(s, "kill %1", "journald serve --data elsewhere &")
	s.Await("journald get leaders", "demo/web confirmed web-1 …")
}

func TestScenarios(t *testing.T) {
	s := newShell(t)
	serve(s)
	s.Link(root + "scenarios")
	s.Replace = []string{"GROUP", "demo", "scenarios/*", "scenarios/publish"} // make test runs them all
	s.Follow(page(t, "reference/scenarios"))
	require.Contains(t, s.Run("cat incident.yaml"), "http://web-1:8080")
}
