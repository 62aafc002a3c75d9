package kubernetes

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/klog/v2"

	"github.com/leadership-journal/journald/internal/wire/kubeclient"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/words"
)

// podCause returns what has happened to the holder's pod, or nil.
func (p *podFinder) podCause(ctx context.Context, s *loss) *journal.TermCause {
	var pod podState
	err := p.get(ctx, p.request("/api/v1", s.namespace, "pods").Name(s.pod), &pod)
	if err != nil && !isDeletion(err) {
		return nil
	}
	if cause := p.explain(ctx, s, &pod); cause != nil {
		return cause
	}
	for version := range p.versions(ctx, s) {
		if cause := p.explain(ctx, s, version); cause != nil {
			return cause
		}
	}
	return nil
}

// replayTime is how long a watch of a pod stays open for its past versions.
const replayTime = time.Second

// versions yields the holder's pod as it has been since the lock's last renewal. By the
// time a lock lapses the pod is often gone, but the API server keeps its changes for more
// than a minute. So no pod is watched while all is well. If pods and locks are in different
// stores, the revision means nothing, and the watch fails or has nothing that fits in time.
func (p *podFinder) versions(ctx context.Context, s *loss) iter.Seq[*podState] {
	return func(yield func(*podState) bool) {
		p.source.pendingRequests.Add()
		defer p.source.pendingRequests.Done()
		ctx, cancel := context.WithCancel(klog.NewContext(ctx, p.source.clientLog))
		defer cancel()
		request := p.request("/api/v1", s.namespace, "pods").Param("fieldSelector", "metadata.name="+s.pod)
		body, err := p.source.timeouts.OpenWatch(ctx, request, s.revision)
		if err != nil {
			p.logFailure(ctx, err)
			return
		}
		defer time.AfterFunc(replayTime, cancel).Stop()

		for event, err := range kubeclient.Events(body, kubeclient.JSON[podState]) {
			if err != nil || !yield(&event.Object) {
				return
			}
		}
	}
}

// explain returns the cause that one version of a pod shows, or nil. An eviction deletes
// the pod, and a deletion ends its containers, so they are looked for in this order.
func (p *podFinder) explain(ctx context.Context, s *loss, pod *podState) *journal.TermCause {
	grace := time.Duration(pod.Spec.GraceSeconds) * time.Second // a leader may work on for so long
	deleted := pod.Metadata.DeletedBy.Add(-time.Duration(pod.Metadata.GraceSeconds) * time.Second)
	var lag time.Duration // the kubelet sets its condition only when the last container has ended
	if slices.ContainsFunc(pod.Status.Containers, func(c containerStatus) bool { return s.includes(c.State.Terminated.FinishedAt, 0, 0) }) {
		lag = grace
	}
	for _, c := range pod.Status.Conditions {
		isCarriedOut := !pod.Metadata.DeletedBy.IsZero() || c.Reason == corev1.PodReasonTerminationByKubelet
		if c.Type == string(corev1.DisruptionTarget) && c.Status == corev1.ConditionTrue && isCarriedOut && s.includes(c.Since, grace, lag) {
			return &journal.TermCause{Name: words.Eviction, Reason: evictionText(c.Reason)}
		}
	}
	if s.includes(deleted, grace, 0) {
		if workload := p.rollout(ctx, s.namespace, &pod.Metadata); workload != "" {
			return &journal.TermCause{Name: words.Rollout, Reason: "its pod was replaced in a rollout of " + workload}
		}
		return &journal.TermCause{Name: words.Deletion, Reason: "its pod was deleted"}
	}
	return containerCause(s, pod.Status.Containers)
}

// evictionText describes a reason of the condition DisruptionTarget.
func evictionText(reason string) string {
	switch reason {
	case corev1.PodReasonPreemptionByScheduler:
		return "its pod was preempted for one of a higher priority"
	case corev1.PodReasonTerminationByKubelet:
		return "its pod was evicted by the kubelet"
	case "DeletionByTaintManager":
		return "its pod was evicted by a taint of its node"
	}
	return "its pod was evicted"
}

// containerCause returns the gravest end of a container, since the status does not tell which one has led.
func containerCause(s *loss, containers []containerStatus) *journal.TermCause {
	var crash, exit *journal.TermCause
	othersRun := slices.ContainsFunc(containers, func(c containerStatus) bool { return c.State.Terminated.FinishedAt.IsZero() })
	for _, c := range containers {
		name := "its container"
		if len(containers) > 1 {
			name += " " + c.Name
		}
		for _, end := range []termination{c.LastState.Terminated, c.State.Terminated} {
			switch {
			case end.StartedAt.After(s.earliest.Add(stampTolerance)): // a later run
			case end.Reason == "OOMKilled" && !s.isReleased && s.includes(end.FinishedAt, 0, s.duration/2): // it may thrash first
				return &journal.TermCause{Name: words.OOMKill, Reason: name + " was OOMKilled"}
			case !s.includes(end.FinishedAt, 0, 0):
			case end.ExitCode != 0 && !s.isReleased:
				crash = cmp.Or(crash, &journal.TermCause{Name: words.Crash, Reason: fmt.Sprintf("%s crashed with exit code %d", name, end.ExitCode)})
			case othersRun && end == c.State.Terminated: // until it is restarted, an eviction may be under way
			default:
				exit = cmp.Or(exit, &journal.TermCause{Name: words.Exit, Reason: fmt.Sprintf("%s exited with code %d", name, end.ExitCode)})
			}
		}
	}
	return cmp.Or(crash, exit)
}

// rollout returns the workload of a pod, such as "Deployment web", if that has a newer
// template than the pod.
// The strategy Recreate deletes the pods before the Deployment gets its next revision, so that looks like a deletion.
func (p *podFinder) rollout(ctx context.Context, namespace string, owned *objectMeta) string {
	const revision = "deployment.kubernetes.io/revision"
	resources := map[string]string{
		"ReplicaSet": "replicasets", "Deployment": "deployments", "StatefulSet": "statefulsets", "DaemonSet": "daemonsets",
	}
	for range 2 { // a ReplicaSet, and its Deployment
		i := slices.IndexFunc(owned.Owners, func(o metav1.OwnerReference) bool { return resources[kindOf(&o)] != "" })
		var w workloadState
		if i < 0 || p.get(ctx, p.request("/apis/apps/v1", namespace, resources[owned.Owners[i].Kind]).Name(owned.Owners[i].Name), &w) != nil {
			return ""
		}
		owner, has, wants := owned.Owners[i], "", ""
		switch owner.Kind {
		case "Deployment":
			has, wants = owned.Annotations[revision], w.Metadata.Annotations[revision]
		case "StatefulSet":
			has, wants = owned.Labels["controller-revision-hash"], w.Status.UpdateRevision
		case "DaemonSet":
			has, wants = owned.Labels["pod-template-generation"], w.Metadata.Annotations["deprecated.daemonset.template.generation"]
		}
		if has != "" && wants != "" && has != wants {
			return owner.Kind + " " + owner.Name
		}
		owned = &w.Metadata
	}
	return ""
}

// nodeCause returns the failure of the holder's node, or nil.
func (p *podFinder) nodeCause(ctx context.Context, s *loss) *journal.TermCause {
	var node struct {
		Status struct {
			Conditions []condition `json:"conditions"`
		} `json:"status"`
	}
	if s.node == "" || s.isReleased || p.get(ctx, p.request("/api/v1", "", "nodes").Name(s.node), &node) != nil {
		return nil
	}
	for _, c := range node.Status.Conditions {
		if c.Type == string(corev1.NodeReady) && c.Status != corev1.ConditionTrue && s.includes(c.Since, 0, nodeStatusDelay) {
			return &journal.TermCause{
				Name: words.NodeNotReady, Reason: "its node " + s.node + " was not ready",
				Incident: "the failure of node " + s.node + ", noticed at " + words.Time(c.Since),
			}
		}
	}
	return nil
}
