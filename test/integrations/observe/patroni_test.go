//go:build interop && unix

package observe_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/test/testenv"
	"github.com/leadership-journal/journald/test/testenv/docpage"
	"github.com/leadership-journal/journald/test/testenv/journald"
)

// TestPatroni observes a switchover and the death of a primary in each store.
func TestPatroni(t *testing.T) {
	stores := map[string]func(*testing.T) store{
		"etcd": func(t *testing.T) store {
			return keyStore("etcd3: {host: %q}", `observe: {patroni: {store: etcd, servers: ["http://%s"]}}`, testenv.Etcd(t).Addr())
		},
		"consul": func(t *testing.T) store {
			return keyStore("consul: {host: %q}", `observe: {patroni: {store: consul, servers: ["http://%s"]}}`, testenv.Consul(t).Addr())
		},
		"zookeeper": func(t *testing.T) store {
			return keyStore("zookeeper: {hosts: [%q]}", "zookeeper: {servers: [%q]}\nobserve: {patroni: {store: zookeeper}}", testenv.ZooKeeper(t).Addr(0))
		},
		"kubernetes": kubernetesStore,
	}
	for name, start := range stores {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, client := start(t), journald.NewClient()
			server := program.Start(t, "--data", t.TempDir(), "--config", writeFile(t, t.TempDir(), "journald.yaml", s.journald))
			await := func(url string) {
				patiently.Until(t, url+" answers", func() bool {
					_, err := client.Do(t.Context(), http.MethodGet, url, nil)
					return err == nil
				})
			}
			awaitLeader := func(m *member) {
				await(m.url + "/primary")
				patiently.Until(t, m.name+" leads", func() bool {
					var l api.Leader
					err := client.Get(t.Context(), server.URL()+"/v1/groups/"+s.group+"/components/"+url.PathEscape(s.component)+"/leader", &l)
					return err == nil && l.Candidate == m.name
				})
			}
			first := startMember(t, "pg1", &s)
			awaitLeader(first)
			second := startMember(t, "pg2", &s)
			await(second.url + "/replica")
			patiently.Until(t, "the switchover is accepted", func() bool { // Patroni refuses it until the store has the replica
				_, err := client.Do(t.Context(), http.MethodPost, first.url+"/switchover", []byte(`{"leader":"pg1","candidate":"pg2"}`))
				return err == nil || !strings.Contains(err.Error(), "HTTP 412")
			})
			awaitLeader(second)
			await(first.url + "/replica")
			second.kill(t)
			awaitLeader(first)

			var terms []api.Term
			require.NoError(t, json.Unmarshal([]byte(run(t, server, "history", s.group+"/"+s.component, "-o", "json")), &terms))
			var holders []string
			for _, term := range terms {
				holders = append(holders, term.Candidate)
			}
			require.Equal(t, []string{"pg1", "pg2", "pg1"}, holders)
			require.NotContains(t, run(t, server, "get", "leaders"), "OverlappingTerms")
			t.Log(run(t, server, "get", "terms", "-o", "wide"))
		})
	}
}

// TestPatroniGuide follows the guide while the primary dies.
func TestPatroniGuide(t *testing.T) {
	const guide = "../../../docs/guides/observe.md"
	etcd := testenv.Etcd(t)
	s := store{patroni: fmt.Sprintf("etcd3: {host: %q}", etcd.Addr())}
	first := startMember(t, "pg-1", &s)
	shell := docpage.NewShell(t, program.Command(t.Context()).Path)
	shell.Replace = []string{"http://etcd-1:2379", etcd.URL(), "pg-main", "batman", "pg-1:5432", first.postgres}
	shell.Follow(docpage.Read(t, guide, "Observe the clusters"))

	second := startMember(t, "pg-2", &s)
	shell.Await("curl -fsS "+second.url+"/replica", "")
	first.kill(t)
	shell.Follow(docpage.Read(t, guide, "After a failover"))

	shell.Await("curl -fsS "+second.url+"/history | tee history.json", "…pg-2…")
	shell.Follow(docpage.Read(t, guide, "Earlier failovers"))
	require.Contains(t, shell.Run("journald replay --file pg.jsonl"), "pg-2")
}
