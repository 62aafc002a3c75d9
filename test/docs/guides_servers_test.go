//go:build servers

package docs_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv"
	"github.com/leadership-journal/journald/test/testenv/docpage"
)

// fill appends thousands of records.
func fill(s *docpage.Shell, thousands int) {
	s.Write("events", strings.Repeat(`{"kind":"join","group":"other","candidate":"a","incarnation":"1","components":["a"]}`+"\n", 1000))
	for range thousands {
		s.Run(`curl -fsS --data-binary @events "$JOURNALD_SERVER/v1/events?wait=applied&timeout=3m"`)
	}
}

func TestZooKeeper(t *testing.T) {
	s := newShell(t)
	s.Env = append(s.Env, "PATH="+s.Run(`printf %s "$PATH"`)+":/usr/share/zookeeper/bin")
	s.Replace = []string{s.Expand("127.0.0.1:2181"), testenv.ZooKeeper(t).Addr(0)}
	s.Follow(page(t, "guides/targets", "ZooKeeper"))
}

func TestAudit(t *testing.T) {
	s := newShell(t)
	serve(s)
	fill(s, 2)
	follow(s, "kill %1", "journald serve &")                                        // a stop makes a checkpoint
	s.Replace = []string{`--from "2026-07 UTC" --to "2026-08 UTC"`, "--from seq:1"} // the journal is younger
	s.Follow(page(t, "guides/audit", "Keep a checkpoint and verify", "Check a month", "Keys"))
}

// The test writes Patroni's keys. With make interop, test/integrations/observe runs the same
// commands beside Patroni itself.
func TestPatroni(t *testing.T) {
	s, etcd := newShell(t), testenv.Etcd(t)
	put := func(key, value string, lease int) {
		body, err := json.Marshal(map[string]any{"key": []byte("/service/pg-main/" + key), "value": []byte(value), "lease": lease})
		require.NoError(t, err)
		etcd.Send(http.MethodPost, "/v3/kv/put", string(body))
	}
	promote := func(member string) {
		etcd.Send(http.MethodPost, "/v3/lease/grant", `{"ID": 1, "TTL": 3600}`)
		put("members/"+member, fmt.Sprintf(`{"conn_url":"postgres://%s:5432/postgres","state":"running","role":"primary"}`, member), 1)
		put("leader", member, 1)
	}
	s.Link(root + "replay/foreign/testdata/patroni-history.json")
	s.Replace = []string{"http://etcd-1:2379", etcd.URL(), "history.json", "patroni-history.json"}
	put("initialize", "1", 0)
	promote("pg-1")
	s.Follow(page(t, "guides/observe", "Observe the clusters"))
	etcd.Send(http.MethodPost, "/v3/lease/revoke", `{"ID": 1}`)
	promote("pg-2")
	s.Follow(page(t, "guides/observe", "After a failover", "Earlier failovers"))
}

func TestSecurity(t *testing.T) {
	s := newShell(t)
	s.Follow(page(t, "operations/security", "Start", "Roles"))
	_, err := s.Try("journald get leaders --server https://127.0.0.1:8086")
	require.ErrorContains(t, err, "set its CA with --ca-file")

	s.Env = append(s.Env, s.Expand("JOURNALD_SERVER=https://127.0.0.1:8086"),
		"JOURNALD_CA_FILE=tls.crt", "JOURNALD_TOKEN_FILE=alice.token")
	s.Follow(page(t, "operations/security", "An agent"))
	s.Follow(page(t, "operations/security", "Verified senders"))
	require.Contains(t, s.Run("cat journal.jsonl"), `"principal":"token:web-1"`)
	require.Contains(t, s.Run("cat journal.jsonl"), `"authorkey":"token:alice+`)

	s.Follow(page(t, "operations/own-nats", "An account for each identity"))
	require.Contains(t, s.Run("cat accounts.conf"), "NATS_PASSWORD_TOKEN_ALICE")
}

func TestTwoTeams(t *testing.T) {
	s := newShell(t)
	s.Env = append(s.Env, s.Expand("JOURNALD_SERVER=http://127.0.0.1:8086"))
	s.Follow(page(t, "operations/security", "Two teams"))
	require.NotContains(t, s.Run("journald get leaders --token-file bank.token"), "shop")
}

func TestBackup(t *testing.T) {
	s := newShell(t)
	serve(s)
	s.Env = append(s.Env, "JOURNALD_ARCHIVE_INTERVAL=200ms")
	follow(s, "kill %1")
	s.Follow(page(t, "operations/backup", "Back up"))
	s.Await("journald status", "Archive: …, 0s behind…")
	s.Follow(page(t, "operations/backup", "Rehearse a restore"))
	follow(s, "kill %2")
	s.Follow(page(t, "operations/backup", "Restore a backup"))

	follow(s, "kill %3")
	s.Write("journald.yaml", "groups: [{name: shop, policy: {election: managed}}]")
	s.Follow(page(t, "operations/backup", "Damaged files"))
	s.Await(`curl -fsS "$JOURNALD_SERVER/v1/groups/shop"`, `…"election":"managed"…`)
}

// Each example hands over to the next in a drain, and all resign when they are stopped.
func TestAnyLanguage(t *testing.T) {
	s := newShell(t)
	serve(s)
	s.Follow(page(t, "guides/lead-from-code", "Any language"))

	s.Link(root + "examples")
	s.Env = append(s.Env, testenv.PythonPath(t, root))
	s.Start("python3 examples/python/candidate.py shop beat py >py.log 2>py.err")
	s.Await("grep -om1 works py.log", "works")
	s.Start("node examples/node/candidate.mjs shop beat js >js.log 2>js.err")
	s.Await("journald get candidates shop | grep -o js", "js")
	s.Await("grep -om1 'py leads' js.err", "py leads")
	require.Contains(t, s.Run("journald drain py --reason update"), "js")
	s.Await("grep -om1 works js.log", "works")
	s.Await("grep -o update py.err | head -1", "update")
	s.Run("javac --release 25 -Xlint:all -Werror -d classes examples/java/Candidate.java")
	s.Start("java -cp classes Candidate shop beat jvm >jvm.log 2>jvm.err")
	s.Await("grep -om1 'js leads' jvm.err", "js leads")
	require.Contains(t, s.Run("journald drain js --reason update"), "jvm")
	s.Await("grep -om1 works jvm.log", "works")
	s.Start("python3 examples/python/follower.py shop beat >py.leaders")
	s.Start("node examples/node/follower.mjs shop beat >js.leaders")
	s.Await("tail -qn1 py.leaders js.leaders | grep -c jvm:8080", "2")
	follow(s, "kill %2", "kill %3", "kill %4")
	require.Equal(t, 3, strings.Count(s.Run("journald get events shop"), " leave "))
	s.Await("tail -qn1 py.leaders js.leaders | grep -c 'no leader'", "2")
}

func TestCluster(t *testing.T) { newShell(t).Follow(page(t, "operations/cluster")) }

// A reader follows the banner of serve, the README and the guides without a configuration file in turn.
func TestGuidesShareOneServer(t *testing.T) {
	s := newShell(t)
	// A component that a guide leaves without a leader is then reported at once.
	s.Start("JOURNALD_DEFAULTS_POLICY_LEADERLESS_AFTER=1ms journald serve 2>banner")
	s.StandIns["journald serve"] = func(string) {}
	s.Await("cat banner", "… get leaders")
	follow(s, "journald check")
	s.Run(`grep '^  .*journald ' banner | sh -e`)

	for _, steps := range [][]docpage.Step{
		docpage.Read(t, root+"README.md", "Try it"),
		firstSteps(t),
		page(t, "guides/report-a-lock"),
		page(t, "guides/lead-from-code", "Any language"),
		page(t, "guides/run-a-program", "Start", "Health checks", "Clean up"),
		page(t, "guides/run-a-cron-job"),
	} {
		s.Follow(steps)
		s.Await("journald check", "OK …")
	}
}

func TestOperations(t *testing.T) {
	s := newShell(t)
	s.Env = append(s.Env, longLease)
	s.Follow(page(t, "guides/getting-started", "Start the server", "Publish a leader", "Fail over", "If you have no election yet"))
	s.Follow(page(t, "operations/monitoring", "Check everything"))
	s.Follow(page(t, "operations/maintenance", "Move leadership"))
	s.Follow(page(t, "guides/history", "Scripts"))
	s.Follow(page(t, "operations/maintenance",
		"Announcing a stop", "Exclude a candidate, or pause a group", "Drain", "Schedule a transfer", "Retire a service"))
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
	s.Replace = append(s.Replace, "report --from 24h", "report --from "+began, "--gaps --from 24h", "--gaps --from "+began) // the journal is younger
	steps := page(t, "guides/history", "Find the failover", "Ask why", "See each step", "Try another policy")
	for i := range steps {
		if start, _, found := strings.Cut(steps[i].Text, " since "); found {
			steps[i].Text = start + " …" // the sequences are examples
		}
	}
	s.Follow(steps)
	s.Await("journald replay --file journal.jsonl.gz --summary", "flink-prod/restserver…")
}

// Two scripts stand in for the JobManagers. With make interop, test/integrations/flinkha runs the
// same commands beside Flink itself.
func TestFlink(t *testing.T) {
	s := newShell(t)
	s.Replace = []string{"jobs/worker", "my-flink.prod/restserver", "jobs", "my-flink.prod", "worker-", "jobmanager-"}
	s.Env = append(s.Env, longLease)
	s.Follow(page(t, "guides/getting-started", "Start the server", "If you have no election yet"))
	s.Follow(page(t, "guides/flink", "Reports to journald"))
}

func TestDruid(t *testing.T) {
	s := newShell(t)
	s.Link(root + "deploy")
	s.Run(`openssl req -x509 -newkey rsa:2048 -nodes -subj /CN=journald -addext subjectAltName=IP:127.0.0.1 -keyout tls.key -out tls.crt
		journald token create admin --file tokens > admin.token
		sed s,/etc/leader-journald/,,g deploy/druid/journald.yaml > journald.yaml`)
	s.Replace = []string{"/var/lib/", "./", "deploy/druid/", ""}
	s.StandIns["journald serve"] = func(command string) { s.Start(command) }
	s.Follow(page(t, "guides/druid", "With journald"))
	s.Await(`journald get groups --server "${JOURNALD_SERVER/http/https}" --ca-file tls.crt --token-file admin.token`, "druid …")
}

func TestConfiguration(t *testing.T) {
	s := newShell(t)
	s.Follow(page(t, "operations/configure"))
	s.Await("journald get groups", "flink-prod …")
}

func TestAgent(t *testing.T) {
	s := newShell(t)
	s.Follow(page(t, "guides/lead-from-code", "Server", "Start an agent"))
	steps := page(t, "guides/lead-from-code", "Only health checks")
	s.Follow(steps[:1])
	s.Replace = []string{"/var/druid", s.Dir}
	s.Write("agent.yaml", s.Run("cat agent.yaml")) // with this test's disk and addresses
	s.Follow(steps[1:])
	s.Await("journald get candidates druid-prod", "…http://node-a:8090 …")
}

func TestRole(t *testing.T) {
	s := newShell(t)
	serve(s)
	s.Follow(page(t, "guides/report-a-role", "Try it"))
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
	s.Follow(page(t, "guides/audit", "Export and import", "Logs of other systems"))

	require.Contains(t, s.Run("gunzip < july.jsonl.gz"), "http://web-1:8080")
	require.NotContains(t, s.Run("cat for-auditors.jsonl"), "http://web-1:8080")
	require.Contains(t, s.Run("journald replay --file leaders.jsonl"), "node-2")
	follow(s, "kill %1", "journald serve --data elsewhere &")
	s.Await("journald get leaders", "demo/web confirmed web-1 …")
}

func TestScenarios(t *testing.T) {
	s := newShell(t)
	serve(s)
	s.Run("journald replay --as-scenario demo --from -1h --name incident > incident.yaml && journald test -v incident.yaml")
	require.Contains(t, s.Run("cat incident.yaml"), "http://web-1:8080")
}
