package kubernetes

import (
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// These types have the parts of pods and their workloads that are read.

type objectMeta struct {
	Name         string                  `json:"name"`
	Namespace    string                  `json:"namespace"`
	UID          string                  `json:"uid"`
	Generation   int64                   `json:"generation"`
	Created      time.Time               `json:"creationTimestamp"`
	Labels       map[string]string       `json:"labels"`
	Annotations  map[string]string       `json:"annotations"`
	Owners       []metav1.OwnerReference `json:"ownerReferences"`
	DeletedBy    time.Time               `json:"deletionTimestamp"` // the end of the grace period
	GraceSeconds int64                   `json:"deletionGracePeriodSeconds"`
}

type podState struct {
	Metadata objectMeta `json:"metadata"`
	Spec     struct {
		Node           string          `json:"nodeName"`
		HostNetwork    bool            `json:"hostNetwork"`
		GraceSeconds   int64           `json:"terminationGracePeriodSeconds"`
		Containers     []containerSpec `json:"containers"`
		InitContainers []containerSpec `json:"initContainers"`
	} `json:"spec"`
	Status struct {
		Phase          corev1.PodPhase   `json:"phase"`
		PodIP          string            `json:"podIP"`
		Conditions     []condition       `json:"conditions"`
		Containers     []containerStatus `json:"containerStatuses"`
		InitContainers []containerStatus `json:"initContainerStatuses"`
	} `json:"status"`
}

type containerSpec struct {
	Name          string `json:"name"`
	RestartPolicy string `json:"restartPolicy"`
}

type condition struct {
	Type   string                 `json:"type"`
	Status corev1.ConditionStatus `json:"status"`
	Reason string                 `json:"reason"`
	Since  time.Time              `json:"lastTransitionTime"`
}

type containerStatus struct {
	Name      string         `json:"name"`
	State     containerState `json:"state"`
	LastState containerState `json:"lastState"`
}

type containerState struct {
	Running struct {
		StartedAt time.Time `json:"startedAt"`
	} `json:"running"`
	Terminated termination `json:"terminated"`
}

type termination struct {
	ExitCode   int       `json:"exitCode"`
	Reason     string    `json:"reason"`
	StartedAt  time.Time `json:"startedAt"`
	FinishedAt time.Time `json:"finishedAt"`
}

type workloadState struct {
	Metadata objectMeta `json:"metadata"`
	Spec     struct {
		Replicas *int `json:"replicas"`
		Suspend  bool `json:"suspend"`
	} `json:"spec"`
	Status struct {
		Phase          corev1.PodPhase `json:"phase"`
		Conditions     []condition     `json:"conditions"`
		UpdateRevision string          `json:"updateRevision"`

		ObservedGeneration int64 `json:"observedGeneration"`
		DesiredPods        *int  `json:"desiredNumberScheduled"` // only a DaemonSet has it
		MisscheduledPods   int   `json:"numberMisscheduled"`
	} `json:"status"`
}
