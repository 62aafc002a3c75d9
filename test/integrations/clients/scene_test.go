//go:build servers

package clients_test

import (
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"
	coordination "k8s.io/api/coordination/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	kubewatch "k8s.io/apimachinery/pkg/watch"
	typed "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/testenv"
	"github.com/leadership-journal/journald/internal/testenv/journald"
	"github.com/leadership-journal/journald/internal/testenv/kubeenv"
	"github.com/leadership-journal/journald/internal/testenv/wait"
	"github.com/leadership-journal/journald/journal"
)

const (
	lockName  = "web"
	component = "leases/" + lockName

	staleAfter = 6 * time.Second // in the configuration impatient
	settle     = 2 * time.Second // four heartbeats
)

// The configurations of journald. In a group that is managed by default, a candidate
// that can't use its grant would keep the others waiting for longer than a test does.
const (
	group = `groups: [{name: GROUP, targets: [{name: shown, kind: k8s/lease, namespace: GROUP, object: shown, components: [leases/web]}], `
	times = `flapping: 100, leaderlessAfter: 10m, confirmWithin: 10m, lease: {renewEvery: 500ms}`

	external         = group + `policy: {election: external, ` + times + `}}]`
	impatient        = group + `policy: {health: {period: 1s, staleAfter: 6s}, ` + times + `}}]`
	managed          = group + `policy: {election: managed, ` + times + `}}]`
	managedByDefault = `defaults: {policy: {election: managed, onRevoke: clear, ` + times + `}}`
)

var slowly = wait.For{AtMost: 2 * time.Minute, Every: 200 * time.Millisecond}

// scene is one election with a journald of its own. Its lock and its target are
// Leases in a namespace with the name of the group.
type scene struct {
	t      *testing.T
	group  string
	client func(*scene, *replica)

	server    *journald.Process
	url, data string
	http      *journald.Client

	kubeconfig string
	leases     typed.LeaseInterface
	target     kubewatch.Interface
	shown      []string
}

func newScene(t *testing.T, config string) *scene {
	cluster := kube.Config(t)
	s := &scene{
		t: t, group: kubeenv.Namespace(t, cluster), kubeconfig: kubeenv.Kubeconfig(t, cluster),
		url: "http://" + testenv.FreeAddresses(t, 1)[0], data: t.TempDir(), http: journald.NewClient(),
	}
	file, err := clientcmd.LoadFromFile(s.kubeconfig)
	require.NoError(t, err)
	file.Contexts[file.CurrentContext].Namespace = s.group
	require.NoError(t, clientcmd.WriteToFile(*file, s.kubeconfig))

	s.leases = typed.NewForConfigOrDie(cluster).Leases(s.group)
	lock, err := s.leases.Create(t.Context(), &coordination.Lease{ObjectMeta: meta.ObjectMeta{Name: lockName}}, meta.CreateOptions{})
	require.NoError(t, err)
	s.takeLock("nobody")
	s.target, err = s.leases.Watch(t.Context(), meta.ListOptions{FieldSelector: "metadata.name=shown", ResourceVersion: lock.ResourceVersion})
	require.NoError(t, err)
	t.Cleanup(s.target.Stop)

	s.serve(config)
	if config != managedByDefault {
		slowly.Until(t, "the group has its policy", func() bool { return s.standing().Policy.Flapping == 100 })
	}
	return s
}

func (s *scene) file(text string) string {
	path := filepath.Join(s.t.TempDir(), "config.yaml")
	require.NoError(s.t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func (s *scene) serve(config string) {
	config = fmt.Sprintf("kubernetes: {kubeconfig: %q}\n%s", s.kubeconfig, strings.ReplaceAll(config, "GROUP", s.group))
	s.server = program.Start(s.t, "--data", s.data, "--listen", strings.TrimPrefix(s.url, "http://"), "--config", s.file(config))
	slowly.Until(s.t, "journald is ready", func() bool {
		_, err := s.http.Do(s.t.Context(), "GET", s.url+"/readyz", nil)
		return err == nil
	})
}

func (s *scene) command(code int, args ...string) string {
	s.t.Helper()
	cmd := program.Command(s.t.Context(), args...)
	cmd.Env = append(os.Environ(), "JOURNALD_SERVER="+s.url)
	output, err := cmd.CombinedOutput()
	require.Equal(s.t, code, cmd.ProcessState.ExitCode(), "%v: %s", err, output)
	return string(output)
}

// takeLock gives the lock to a holder for an hour. Without a holder it is released.
func (s *scene) takeLock(holder string) *journal.Lock {
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":null},
		"spec":{"holderIdentity":%q,"leaseDurationSeconds":3600,"acquireTime":null,"renewTime":%q}}`, holder, time.Now().Format(meta.RFC3339Micro))
	lease, err := s.leases.Patch(s.t.Context(), lockName, types.MergePatchType, patch, meta.PatchOptions{})
	require.NoError(s.t, err)
	revision, err := strconv.ParseUint(lease.ResourceVersion, 10, 64)
	require.NoError(s.t, err)
	return &journal.Lock{Kind: "lease", Revision: revision}
}

// releaseLock returns when a real elector has taken the lock.
func (s *scene) releaseLock() {
	s.takeLock("")
	slowly.Until(s.t, "the lock is taken", func() bool {
		lease, err := s.leases.Get(s.t.Context(), lockName, meta.GetOptions{})
		return err == nil && *lease.Spec.HolderIdentity != ""
	})
}

func (s *scene) publish(name string, at time.Time, data journal.Data) {
	_, err := s.http.Publish(s.t.Context(), s.url, "?wait=applied",
		journal.Event{ID: uuid.NewString(), Source: "candidate/" + name, Group: s.group, Component: component, Time: at.UTC(), Data: data})
	require.NoError(s.t, err)
}

// report sends a term as single events, and waits until the target has its leader.
func (s *scene) report(name string, lock *journal.Lock, at time.Time) (session string) {
	s.t.Helper()
	session = uuid.NewString()
	s.publish(name, at, &journal.Grant{Candidate: name, Session: session, Lock: lock, Follows: journal.AnySession})
	s.publish(name, at, &journal.Confirm{Candidate: name, Session: session, Address: name, Attempt: 1})
	s.awaitShown(name)
	return session
}

func (s *scene) rivalLeads() { s.report("b", s.takeLock("b"), time.Now()) }

func (s *scene) path() string {
	return "/v1/groups/" + s.group + "/components/" + url.PathEscape(component)
}

func (s *scene) component() (c api.Component) {
	require.NoError(s.t, s.http.Get(s.t.Context(), s.url+s.path(), &c))
	return c
}

func (s *scene) standing() (a client.Standing) {
	require.NoError(s.t, s.http.Get(s.t.Context(), s.url+"/v1/groups/"+s.group+"/candidates/a", &a))
	return a
}

func (s *scene) awaitJoined(joined bool) {
	s.t.Helper()
	slowly.Until(s.t, fmt.Sprint("joined is ", joined), func() bool { return s.standing().Joined == joined })
}

func (s *scene) operatorSees() string {
	var c api.Component
	if err := s.http.Get(s.t.Context(), s.url+s.path(), &c); err != nil {
		return err.Error()
	}
	words := []string{c.State}
	if c.Term != nil {
		words = append(words, c.Term.Candidate)
	}
	for _, alert := range slices.Concat(c.Alerts, c.GroupAlerts) {
		words = append(words, alert.Name)
	}
	return strings.Join(words, " ")
}

func (s *scene) await(want string) {
	s.t.Helper()
	if !slowly.Holds(func() bool { return s.operatorSees() == want }) {
		require.Equal(s.t, want, s.operatorSees(), s.command(0, "get", "events", s.group, "-o", "wide"))
	}
}

func (s *scene) stays(want string, d time.Duration) {
	s.t.Helper()
	requireSteady(s.t, want, s.operatorSees, d)
}

// targetShows returns all leaders that the target has had. A time without one is an empty word.
func (s *scene) targetShows() string {
	for {
		select {
		case event := <-s.target.ResultChan():
			require.Contains(s.t, []kubewatch.EventType{kubewatch.Added, kubewatch.Modified}, event.Type)
			var holder string
			if h := event.Object.(*coordination.Lease).Spec.HolderIdentity; h != nil {
				holder = *h
			}
			s.shown = slices.Compact(append(s.shown, holder))
		default:
			return strings.TrimLeft(strings.Join(s.shown, " "), " ")
		}
	}
}

func (s *scene) awaitShown(name string) {
	s.t.Helper()
	wait.Until(s.t, "the target shows "+name, func() bool { return strings.HasSuffix(s.targetShows(), name) }, wait.Last(&s.shown))
}

func (s *scene) awaitTarget(want string) {
	s.t.Helper()
	s.awaitShown(want)
	require.Equal(s.t, want, s.targetShows())
}

func (s *scene) targetStays(want string) {
	s.t.Helper()
	requireSteady(s.t, want, s.targetShows, settle)
}

func requireSteady(t *testing.T, want string, read func() string, d time.Duration) {
	t.Helper()
	var got string
	wait.For{AtMost: d, Every: slowly.Every}.Holds(func() bool {
		got = read()
		return got != want
	})
	require.Equal(t, want, got)
}
