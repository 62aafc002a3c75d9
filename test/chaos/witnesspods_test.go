//go:build chaos

package chaos_test

import (
	"os"
	"os/exec"
	"syscall"
	"time"

	"github.com/stretchr/testify/require"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	typed "k8s.io/client-go/kubernetes/typed/core/v1"
)

// container is a rival for which the test plays the kubelet. test/release/cluster has a real one.
type container struct {
	d       *duel
	pods    typed.PodInterface
	pod     *core.Pod
	id      string
	started meta.Time
}

// containerize gives a rival its own processes, the termination log of its pod, and no trace of its predecessor.
func (d *duel) containerize(r *rival) {
	c := &container{d: d, pods: typed.NewForConfigOrDie(d.w.kube).Pods(meta.NamespaceDefault), id: "test://" + r.log}
	var err error
	if c.pod, err = c.pods.Get(d.t.Context(), r.name, meta.GetOptions{}); apierrors.IsNotFound(err) {
		c.pod, err = c.pods.Create(d.t.Context(), &core.Pod{ObjectMeta: meta.ObjectMeta{Name: r.name}, Spec: core.PodSpec{
			NodeName: "node", Containers: []core.Container{{Name: "work", Image: "work"}, {Name: "sidecar", Image: "sidecar"}},
		}}, meta.CreateOptions{})
	}
	require.NoError(d.t, err)
	r.container, c.started = c, meta.Now()
	c.report("kubelet", c.running(), c.running())

	dir := "pods/" + string(c.pod.UID) + "/containers/work/"
	require.NoError(d.t, os.MkdirAll(dir, 0o700))
	// The scenario's directory may be below /dev/shm.
	const script = `mount -t proc proc /proc && mount -t tmpfs tmpfs /dev/shm && mkdir -p "$PWD" &&
		mount --no-canonicalize --bind . "$PWD" && mount --bind "$0" "$0" && exec "$@"`
	env := append([]string{"KUBERNETES_SERVICE_HOST=127.0.0.1", "POD_NAMESPACE=default"}, r.cmd.Env...)
	r.cmd = exec.Command("sh", append([]string{"-c", script, d.w.writeFile(dir+"0123abcd", "")}, r.cmd.Args...)...)
	r.cmd.Env, r.cmd.SysProcAttr = env, &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID, Unshareflags: syscall.CLONE_NEWNS}
}

func (c *container) running() core.ContainerState {
	return core.ContainerState{Running: &core.ContainerStateRunning{StartedAt: c.started}}
}

func (c *container) exited(reason string) core.ContainerState {
	return core.ContainerState{Terminated: &core.ContainerStateTerminated{
		ContainerID: c.id, Reason: reason, ExitCode: 137, StartedAt: c.started, FinishedAt: meta.Now(),
	}}
}

func (c *container) report(writer string, work, sidecar core.ContainerState) {
	c.pod.Status.ContainerStatuses = []core.ContainerStatus{
		{Name: "sidecar", ContainerID: c.id, State: sidecar}, {Name: "work", ContainerID: c.id, State: work},
	}
	var err error
	c.pod, err = c.pods.UpdateStatus(c.d.t.Context(), c.pod, meta.UpdateOptions{FieldManager: writer})
	require.NoError(c.d.t, err)
}

// misreportPod shows a sidecar's crash, a lost container, and an exit that no kubelet has seen.
func (d *duel) misreportPod(r *rival) func() {
	c := r.container
	d.w.pause(time.Second) // an exit in its first second would not count anyway
	c.report("kubelet", c.running(), c.exited("OOMKilled"))
	c.report("kubelet", c.exited("ContainerStatusUnknown"), c.running())
	c.report("kubectl", c.exited("Error"), c.running())
	c.report("kubelet", c.running(), c.running())
	return r.kill
}

// deletePod leaves no witness, so the leader has to stop in order.
func (d *duel) deletePod(r *rival) func() {
	require.NoError(d.t, r.container.pods.Delete(d.t.Context(), r.name, *meta.NewDeleteOptions(0)))
	return func() {
		r.end(syscall.SIGTERM)
		<-r.exited
	}
}
