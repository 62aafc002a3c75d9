//go:build interop && unix

package observe_test

import (
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/testenv"
	"github.com/leadership-journal/journald/internal/testenv/clientset"
	"github.com/leadership-journal/journald/internal/testenv/docpage"
	"github.com/leadership-journal/journald/internal/testenv/journald"
	"github.com/leadership-journal/journald/internal/testenv/kubeenv"
)

const installPatroni = "on Debian: apt-get install patroni postgresql python3-etcd python3-consul python3-kazoo"

// store is one of Patroni's stores.
type store struct {
	patroni, journald string // their settings for it
	kubeconfig        string
	group, component  string
}

func keyStore(patroni, journald, address string) store {
	return store{patroni: fmt.Sprintf(patroni, address), journald: fmt.Sprintf(journald, address), group: "batman", component: "leader"}
}

func kubernetesStore(t *testing.T) store {
	config := kubeenv.NewKubernetes(t).Config
	namespace := kubeenv.Namespace(t, config)
	for _, name := range []string{"pg1", "pg2"} {
		_, err := clientset.New(t, config).CoreV1().Pods(namespace).Create(t.Context(), &corev1.Pod{
			ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{"app": "pg", "cluster-name": "batman"}},
			Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "pg", Image: "pg"}}},
		}, metav1.CreateOptions{})
		require.NoError(t, err)
	}
	file := kubeenv.Kubeconfig(t, config)
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	loaded, err := clientcmd.Load(text)
	require.NoError(t, err)
	return store{
		patroni:    fmt.Sprintf("kubernetes: {namespace: %s, context: %s, labels: {app: pg}}", namespace, loaded.CurrentContext),
		journald:   fmt.Sprintf("kubernetes: {kubeconfig: %s}\nobserve: {kubernetes: {namespaces: [%s]}}", file, namespace),
		kubeconfig: string(text), group: namespace, component: "configmaps/batman-leader",
	}
}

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
	const guide = "../../../docs/guides/patroni.md"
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

// member is a Patroni with its PostgreSQL.
type member struct {
	name, url string
	postgres  string // host and port
	dir, bin  string // of its files, and of PostgreSQL's programs
	patroni   *exec.Cmd
}

const memberConfig = `
scope: batman
name: %[1]s
restapi: {listen: %[2]q, connect_address: %[2]q}
watchdog: {mode: "off"}
log: {level: WARNING}
bootstrap:
  dcs: {ttl: 30, loop_wait: 2, retry_timeout: 10}
  initdb: [no-sync]
postgresql:
  listen: %[3]q
  connect_address: %[3]q
  data_dir: %[4]s/data
  pgpass: %[4]s/pgpass
  bin_dir: %[5]s
  authentication: {superuser: {username: postgres}, replication: {username: replicator, password: test}}
  parameters: {unix_socket_directories: %[4]s, fsync: "off", log_min_messages: panic}
  basebackup: {checkpoint: fast}
`

func startMember(t *testing.T, name string, s *store) *member {
	t.Helper()
	versions, err := filepath.Glob("/usr/lib/postgresql/*/bin")
	require.NoError(t, err)
	require.NotEmpty(t, versions, installPatroni)
	dir, err := os.MkdirTemp("", "patroni-") //nolint:usetesting // another user must reach it
	require.NoError(t, err)
	t.Cleanup(func() {
		patiently.Until(t, "the directory is removed", func() bool { return os.RemoveAll(dir) == nil })
	})
	addresses := testenv.FreeAddresses(t, 2)
	config := fmt.Sprintf(memberConfig, name, addresses[0], addresses[1], dir, versions[0]) + s.patroni
	command := exec.Command("patroni", writeFile(t, dir, "patroni.yaml", config))
	command.Dir, command.Stderr = dir, t.Output()
	command.Env = []string{"PATH=/usr/bin:/bin", "HOME=" + dir, "KUBECONFIG=" + writeFile(t, dir, "kubeconfig", s.kubeconfig)}
	if os.Geteuid() == 0 { // PostgreSQL refuses root
		account, err := user.Lookup("postgres")
		require.NoError(t, err, installPatroni)
		id, err := strconv.Atoi(account.Uid)
		require.NoError(t, err)
		require.NoError(t, os.Chown(dir, id, -1))
		command.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(id), Gid: uint32(id)}}
	}
	m := &member{name: name, url: "http://" + addresses[0], postgres: addresses[1], dir: dir, bin: versions[0], patroni: command}
	m.start(t)
	t.Cleanup(func() { m.kill(t) })
	return m
}

// start starts Patroni, also after it has ended.
func (m *member) start(t *testing.T) {
	old := m.patroni
	m.patroni = exec.Command(old.Path, old.Args[1:]...)
	m.patroni.Dir, m.patroni.Env, m.patroni.Stderr, m.patroni.SysProcAttr = old.Dir, old.Env, old.Stderr, old.SysProcAttr
	m.patroni.WaitDelay = time.Millisecond // PostgreSQL may outlive it, with its output
	require.NoError(t, m.patroni.Start(), installPatroni)
}

// kill ends Patroni and PostgreSQL at once, as the loss of their machine does.
func (m *member) kill(t *testing.T) {
	if m.patroni.ProcessState == nil {
		require.NoError(t, m.patroni.Process.Kill())
		require.ErrorContains(t, m.patroni.Wait(), "killed")
	}
	m.crash(t)
}

// crash ends PostgreSQL without a checkpoint, if it runs.
func (m *member) crash(t *testing.T) {
	control := func(args ...string) error {
		command := exec.Command(m.bin+"/pg_ctl", append(args, "--pgdata="+m.dir+"/data")...)
		command.Dir, command.SysProcAttr = m.dir, m.patroni.SysProcAttr
		return command.Run()
	}
	if control("status") == nil {
		require.NoError(t, control("stop", "--mode=immediate"), "stop PostgreSQL")
	}
}
