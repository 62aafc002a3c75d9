//go:build faults && linux

package run_test

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
	coordination "k8s.io/api/coordination/v1"
	rbac "k8s.io/api/rbac/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	typed "k8s.io/client-go/kubernetes/typed/coordination/v1"
	roles "k8s.io/client-go/kubernetes/typed/rbac/v1"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/leadership-journal/journald/test/testenv"
	"github.com/leadership-journal/journald/test/testenv/docpage"
	"github.com/leadership-journal/journald/test/testenv/kubeenv"
	"github.com/leadership-journal/journald/test/testenv/wait"
)

// pod returns a kubeconfig with only the rights that the guide names, in a new namespace with the released Lease beat.
func pod(t *testing.T) (kubeconfig, namespace string, leases typed.LeaseInterface) {
	config := kube.Config(t)
	namespace, kubeconfig = kubeenv.Namespace(t, config), kubeenv.Kubeconfig(t, config)
	name, rights := meta.ObjectMeta{Name: "beat"}, roles.NewForConfigOrDie(config)
	_, err := rights.Roles(namespace).Create(t.Context(), &rbac.Role{ObjectMeta: name, Rules: []rbac.PolicyRule{
		{APIGroups: []string{coordination.GroupName}, Resources: []string{"leases"}, Verbs: []string{"get", "create", "update", "watch"}},
	}}, meta.CreateOptions{})
	require.NoError(t, err)
	_, err = rights.RoleBindings(namespace).Create(t.Context(), &rbac.RoleBinding{
		ObjectMeta: name, RoleRef: rbac.RoleRef{Kind: "Role", Name: "beat"}, Subjects: []rbac.Subject{{Kind: "User", Name: "beat"}},
	}, meta.CreateOptions{})
	require.NoError(t, err)

	file, err := clientcmd.LoadFromFile(kubeconfig)
	require.NoError(t, err)
	current := file.Contexts[file.CurrentContext]
	current.Namespace, file.AuthInfos[current.AuthInfo].Impersonate = namespace, "beat"
	require.NoError(t, clientcmd.WriteToFile(*file, kubeconfig))

	leases = typed.NewForConfigOrDie(config).Leases(namespace)
	_, err = leases.Create(t.Context(), &coordination.Lease{ObjectMeta: name, Spec: coordination.LeaseSpec{RenewTime: new(meta.NowMicro())}}, meta.CreateOptions{})
	require.NoError(t, err)
	return kubeconfig, namespace, leases
}

func TestLeaseIsDeletedOrEmptied(t *testing.T) {
	t.Parallel()
	kubeconfig, _, leases := pod(t)
	line, job := "run shop/beat --lease beat --lease-duration 8s --kubeconfig "+kubeconfig+" --", writeJob(t, deaf)
	a := user{t: t}.start(line, job).says(" started\n")
	require.NoError(t, leases.Delete(t.Context(), "beat", meta.DeleteOptions{}))
	b := user{t: t}.start(line, job).says("standing by") // it has never seen the holder
	wait.Until(t, "the Lease has a holder", func() bool {
		lease, err := leases.Get(t.Context(), "beat", meta.GetOptions{})
		return err == nil && lease.Spec.HolderIdentity != nil
	})
	jobs := func() int { return strings.Count(a.String()+b.String(), " started\n") }
	require.Equal(t, 1, jobs())

	_, err := leases.Patch(t.Context(), "beat", types.MergePatchType, []byte(`{"spec":{"holderIdentity":""}}`), meta.PatchOptions{})
	require.NoError(t, err)
	wait.Until(t, "the next job starts", func() bool { return jobs() > 1 })
	require.NotContains(t, a.String()+b.String(), "two jobs")
}

func TestLeaseWithAndWithoutJournald(t *testing.T) {
	t.Parallel()
	kubeconfig, namespace, _ := pod(t)
	server := serve(t, fmt.Sprintf("kubernetes: {kubeconfig: %q}", kubeenv.Kubeconfig(t, kube.Config(t))), "--observe", "kubernetes")
	u, component, job := userOf(t, server), namespace+"/leases/beat", writeJob(t, "")
	host := func(name string, more ...string) *process {
		return u.start("run "+component+" --lease beat --lease-duration 5m --kubeconfig "+kubeconfig+" --name "+name, append(more, "--", job)...)
	}
	a := host("a").says(" started\n")
	u.await("get leaders "+component, "confirmed a ")
	sidecar := testenv.FreeAddresses(t, 1)[0]
	b := host("b", "--listen", sidecar)
	awaitAnswer(t, sidecar, `200 {"name":"a"}`)
	u.await("get candidates -o name "+namespace, "/b")

	u.run(0, "drain a --reason update --timeout 1m --group "+namespace)
	b.says(" started\n")
	u.await("get leaders "+component, "confirmed b ")
	require.Len(t, strings.Fields(u.run(0, "history -o name "+component)), 2, u.run(0, "history "+component))
	require.NotContains(t, u.run(0, "get leaders "+component), "Overlapping")

	a.signal(syscall.SIGTERM)
	require.Zero(t, a.exit())
	server.Kill()
	c := host("c")
	b.signal(syscall.SIGTERM)
	require.NotContains(t, c.says(" started\n").String()+b.String(), "two jobs")
}

func TestGuide(t *testing.T) {
	t.Parallel()
	s := docpage.NewShell(t, bin.Command(t.Context()).Path)
	kubeconfig, _, _ := pod(t)
	s.Env = append(s.Env, "KUBECONFIG="+kubeconfig, "JOURNALD_DEFAULTS_POLICY_LEASE_DURATION=2m")
	s.Follow(docpage.Read(t, "../../../docs/guides/run-a-program.md", "Start", "Health checks", "In a pod", "A sidecar"))
}
