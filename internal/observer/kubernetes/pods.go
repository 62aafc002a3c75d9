package kubernetes

import (
	"context"
	"strings"
	"sync"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/leadership-journal/journald/journal"
)

// podProperty is the property of a leader with the name of its pod.
const podProperty = "pod"

// podFinder looks up the pod behind a lock's holder, because the lock itself
// usually has no address. This is best effort: the right to get pods is
// optional, and after any failure the leader is recorded without a pod. It is
// safe for concurrent use.
type podFinder struct {
	source *Source

	mu                  sync.Mutex
	forbiddenNamespaces map[string]bool // namespaces in which a lookup was denied
}

// addPodToLeader adds the name and the IP address of the holder's pod to
// leader.
//
// By convention a holder is named <host>_<id>, and the host is the name of its
// pod. A static pod, such as kube-scheduler, has the host name of its node
// instead, and is looked up as <lock>-<host>.
func (p *podFinder) addPodToLeader(
	ctx context.Context, namespace, lock, holder string, leader *journal.LeaderInfo,
) {
	host := holder
	if i := strings.LastIndexByte(holder, '_'); i > 0 {
		host = holder[:i]
	}

	for _, name := range []string{host, lock + "-" + host} {
		pod, found := p.findPod(ctx, namespace, name)
		if !found {
			continue
		}
		leader.Properties = map[string]string{podProperty: name}
		if leader.Address == "" {
			leader.Address = pod.Status.PodIP
		}
		return
	}
}

// podState has the parts of a pod that are read.
type podState struct {
	Metadata struct {
		Annotations map[string]string `json:"annotations"`
	} `json:"metadata"`
	Status struct {
		PodIP string `json:"podIP"`
	} `json:"status"`
}

func (p *podFinder) findPod(ctx context.Context, namespace, name string) (pod podState, found bool) {
	p.mu.Lock()
	forbidden := p.forbiddenNamespaces[namespace]
	p.mu.Unlock()
	if forbidden || len(validation.IsDNS1123Subdomain(name)) > 0 {
		return pod, false
	}

	request := p.source.clients[coreAPIGroup()].Get().
		Namespace(namespace).Resource("pods").Name(name).MaxRetries(0)
	err := p.source.getJSON(ctx, request, &pod)
	if apierrors.IsForbidden(err) {
		p.markNamespaceForbidden(ctx, namespace, err)
	} else if err != nil && !apierrors.IsNotFound(err) {
		p.source.logger.DebugContext(ctx, "reading the pod of a leader failed",
			"namespace", namespace, "pod", name, "error", err)
	}
	return pod, err == nil
}

// markNamespaceForbidden stops further lookups in a namespace, and logs this
// once.
func (p *podFinder) markNamespaceForbidden(ctx context.Context, namespace string, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.forbiddenNamespaces[namespace] {
		return
	}
	if p.forbiddenNamespaces == nil {
		p.forbiddenNamespaces = map[string]bool{}
	}
	p.forbiddenNamespaces[namespace] = true
	p.source.logger.InfoContext(ctx, "the pods of leaders are not shown, without the right to get pods",
		"namespace", namespace, "error", err)
}
