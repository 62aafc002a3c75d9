package kubernetes

import (
	"context"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// findOnNode returns the pod of a holder that has the name of its node, as with hostNetwork, or nil if that is ambiguous.
// It is the pod whose workload the lock is named after, or else the only one. That guess would be wrong
// in kube-system, where a scheduler that runs outside of any pod may have kube-proxy as its only neighbor.
func (p *podFinder) findOnNode(ctx context.Context, lock objectID, node string) *podState {
	pods := withoutReplaced(p.hostNetworkPods(ctx, lock.namespace, node))
	if len(pods) > 1 || lock.namespace == metav1.NamespaceSystem {
		pods = slices.DeleteFunc(pods, func(pod podState) bool { return !strings.HasPrefix(lock.name+"-", path.Base(pod.workload().Name)+"-") })
	}
	if len(pods) != 1 {
		return nil
	}
	return &pods[0]
}

// withoutReplaced leaves out the pods that are being deleted and have a successor from their workload.
func withoutReplaced(pods []podState) []podState {
	staying := map[string]bool{}
	for _, pod := range pods {
		if pod.Metadata.DeletedBy.IsZero() {
			staying[pod.workload().Name] = true
		}
	}
	return slices.DeleteFunc(pods, func(pod podState) bool { return !pod.Metadata.DeletedBy.IsZero() && staying[pod.workload().Name] })
}

// hostNetworkPods returns the pods of a namespace that have the host name of a node, and have not ended.
func (p *podFinder) hostNetworkPods(ctx context.Context, namespace, node string) []podState {
	if node = strings.ToLower(node); !isPodName(node) {
		return nil
	}
	return slices.DeleteFunc(p.list(ctx, namespace, "spec.nodeName="+node), func(pod podState) bool {
		return !pod.Spec.HostNetwork || pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed
	})
}
