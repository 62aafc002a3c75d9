package kubernetes

import (
	"context"
	"slices"

	"github.com/leadership-journal/journald/internal/lib/podname"
	"github.com/leadership-journal/journald/internal/lib/witness"
	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/journal"
)

// workloadOfProcess returns the workload that runs a candidate, or nil.
func (p *podFinder) workloadOfProcess(ctx context.Context, process observer.Process) *journal.Workload {
	ctx, cancel := context.WithTimeout(ctx, workloadTimeout)
	defer cancel()
	if c, ok := witness.ParseContainer(process.Container); ok {
		if pod := p.findContainer(ctx, c, process.Host); pod != nil {
			return pod.workloadOfContainer(c.Name)
		}
	}
	for _, name := range podNames(process) {
		if pod := p.findByGeneratedName(ctx, name); pod != nil {
			return pod.workload()
		}
	}
	return nil
}

// podNames returns the names that the pod of a process may have.
func podNames(process observer.Process) []string {
	if c, ok := witness.ParseContainer(process.Container); ok {
		return []string{c.Pod}
	}
	return slices.Compact([]string{hostOf(podname.Of(process.Candidate)), process.Host})
}

// findContainer returns the pod with the container's UID, or nil. A process with
// hostNetwork takes the name of its node for that of its pod.
func (p *podFinder) findContainer(ctx context.Context, c witness.Container, node string) *podState {
	if !p.source.selection.hasNamespace(c.Namespace) {
		return nil
	}
	if pod, found := p.findPod(ctx, c.Namespace, c.Pod); found && pod.Metadata.UID == c.UID {
		return &pod
	}
	for _, pod := range p.hostNetworkPods(ctx, c.Namespace, node) {
		if pod.Metadata.UID == c.UID {
			return &pod
		}
	}
	return nil
}

// workloadOfContainer names the pod only for an init container, so that other failovers need no new note.
func (pod *podState) workloadOfContainer(name string) *journal.Workload {
	w := pod.workload()
	if !slices.ContainsFunc(pod.Spec.InitContainers, func(c containerSpec) bool { return c.Name == name }) {
		w.Pod = ""
	}
	return w
}
