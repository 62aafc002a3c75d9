package kubernetes

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	corev1 "k8s.io/api/core/v1"
)

func TestCauseInAPodWithTwoContainers(t *testing.T) {
	stop := time.Now()
	ended := func(reason string, code int, after time.Duration) containerState {
		return containerState{Terminated: termination{Reason: reason, ExitCode: code, FinishedAt: stop.Add(after)}}
	}
	eviction := condition{
		Type: "DisruptionTarget", Status: corev1.ConditionTrue, Reason: corev1.PodReasonTerminationByKubelet, Since: stop.Add(5 * time.Second),
	}
	for want, c := range map[string]struct {
		exporter, manager, lastManager containerState
		condition                      condition
	}{
		"":                                   {manager: ended("Completed", 0, 0)},
		"its pod was evicted by the kubelet": {exporter: ended("Completed", 0, 5*time.Second), manager: ended("Completed", 0, 0), condition: eviction},
		"its container manager exited with code 0": {lastManager: ended("Completed", 0, 0), condition: eviction},
		"its container manager was OOMKilled":      {exporter: ended("Error", 1, 0), manager: ended("OOMKilled", 137, 0)},
	} {
		var pod podState
		pod.Spec.GraceSeconds, pod.Status.Conditions = 30, []condition{c.condition}
		pod.Status.Containers = []containerStatus{{Name: "exporter", State: c.exporter}, {Name: "manager", State: c.manager, LastState: c.lastManager}}
		var got string
		if cause := new(podFinder).explain(t.Context(), &loss{earliest: stop, latest: stop}, &pod); cause != nil {
			got = cause.Reason
		}
		require.Equal(t, want, got)
	}
}
