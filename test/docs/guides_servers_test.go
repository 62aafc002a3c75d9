//go:build servers

package docs_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv"
	"github.com/leadership-journal/journald/internal/testenv/docpage"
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
	s.Follow(page(t, "guides/publish-to-zookeeper"))
}

func TestAudit(t *testing.T) {
	s := newShell(t)
	serve(s)
	fill(s, 2)
	follow(s, "kill %1", "journald serve &") // a stop makes a checkpoint
	s.Follow(page(t, "guides/audit"))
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
	s.Follow(page(t, "guides/patroni", "Observe the clusters"))
	etcd.Send(http.MethodPost, "/v3/lease/revoke", `{"ID": 1}`)
	promote("pg-2")
	s.Follow(page(t, "guides/patroni", "After a failover", "Earlier failovers"))
}

func TestSecurity(t *testing.T) {
	s := newShell(t)
	s.Follow(page(t, "operations/security", "Start", "Roles"))
	_, err := s.Try("journald get leaders --server https://127.0.0.1:8086")
	require.ErrorContains(t, err, "set its CA with --ca-file")

	s.Env = append(s.Env, s.Expand("JOURNALD_SERVER=https://127.0.0.1:8086"),
		"JOURNALD_CA_FILE=tls.crt", "JOURNALD_TOKEN_FILE=alice.token")
	s.Follow(page(t, "operations/security", "An agent"))
	s.Follow(page(t, "reference/access-control", "Verified senders"))
	require.Contains(t, s.Run("cat journal.jsonl"), `"principal":"token:web-1"`)
	require.Contains(t, s.Run("cat journal.jsonl"), `"authorkey":"token:alice+`)

	s.Follow(page(t, "reference/nats", "Servers of your own"))
	require.Contains(t, s.Run("cat accounts.conf"), "NATS_PASSWORD_TOKEN_ALICE")
}

func TestTwoTeams(t *testing.T) {
	s := newShell(t)
	s.Env = append(s.Env, s.Expand("JOURNALD_SERVER=http://127.0.0.1:8086"))
	s.Follow(page(t, "reference/access-control", "Two teams"))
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
	s.Follow(page(t, "reference/archive", "Check the archive"))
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
	s.Follow(page(t, "guides/any-language"))

	s.Link(root + "examples")
	s.Start("python3 examples/python/candidate.py shop beat py >py.log 2>py.err")
	s.Await("grep -om1 works py.log", "works")
	s.Start("node examples/node/candidate.mjs shop beat js >js.log 2>js.err")
	s.Await("journald get candidates shop | grep -o js", "js")
	s.Await("grep -om1 'py leads' js.err", "py leads")
	require.Contains(t, s.Run("journald drain py --reason update"), "js")
	s.Await("grep -om1 works js.log", "works")
	s.Await("grep -o update py.err | head -1", "update")
	s.Run("javac --release 11 -Xlint:all -Werror -d classes examples/java/Candidate.java")
	s.Start("java -cp classes Candidate shop beat jvm >jvm.log 2>jvm.err")
	s.Await("grep -om1 'js leads' jvm.err", "js leads")
	require.Contains(t, s.Run("journald drain js --reason update"), "jvm")
	s.Await("grep -om1 works jvm.log", "works")
	follow(s, "kill %4", "kill %3", "kill %2")
	require.Equal(t, 3, strings.Count(s.Run("journald get events shop"), " leave "))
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
		page(t, "guides/getting-started"),
		page(t, "guides/report-a-lock"),
		page(t, "guides/any-language"),
		page(t, "guides/run-a-program", "Start", "Health checks", "Clean up"),
		page(t, "guides/run-a-cron-job"),
	} {
		s.Follow(steps)
		s.Await("journald check", "OK …")
	}
}
