package witness

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/leadership-journal/journald/internal/lib/listwatch"
)

// Kubelet reads the kubelets' reports from the API server. It needs only the right to watch pods.
type Kubelet struct {
	// Get returns the body of the answer for a path with a query, in JSON.
	Get func(ctx context.Context, path string, query map[string]string) (io.ReadCloser, error)
	// Failed gets the first error of Get in each wait.
	Failed func(error)
}

// Await returns the proof that a container has ended, or nil if ctx ends first.
func (k Kubelet) Await(ctx context.Context, c Container) (proof *Proof) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	w := containerWatch{Container: c, seenRunning: map[string]bool{}}
	query := map[string]string{"watch": "true", "resourceVersion": "0", "fieldSelector": "metadata.name=" + c.Pod}
	hasFailed := false
	loop := listwatch.Loop[*pod]{
		Name: c.Pod, StableAfter: time.Second, MaxBackoff: time.Minute, // the right is optional
		Open: func(ctx context.Context, _ uint64) (listwatch.Watch[*pod], error) {
			body, err := k.Get(ctx, "/api/v1/namespaces/"+c.Namespace+"/pods", query)
			if err == nil {
				return podsIn(body), nil
			}
			if !hasFailed && ctx.Err() == nil {
				hasFailed = true
				k.Failed(err)
			}
			return listwatch.Watch[*pod]{}, err
		},
		Handle: func(p *pod) {
			if proof = w.judge(p); proof != nil {
				cancel()
			}
		},
		Failed: func(_ context.Context, _ error, _ bool, backoff time.Duration) time.Duration { return backoff },
	}
	loop.Run(ctx)
	return proof
}

func podsIn(body io.ReadCloser) listwatch.Watch[*pod] {
	events := json.NewDecoder(body)
	return listwatch.Watch[*pod]{Close: body.Close, Next: func() (*pod, uint64, error) {
		var event struct {
			Object pod `json:"object"`
		}
		err := events.Decode(&event)
		return &event.Object, 0, err
	}}
}

// pod has the parts of a pod that a proof depends on.
type pod struct {
	Metadata struct {
		UID     string `json:"uid"`
		Writers []struct {
			Manager string `json:"manager"`
			Fields  struct {
				Status map[string]json.RawMessage `json:"f:status"`
			} `json:"fieldsV1"`
		} `json:"managedFields"`
	} `json:"metadata"`
	Spec struct {
		Node       string `json:"nodeName"`
		HostPID    bool   `json:"hostPID"`
		SharesPIDs bool   `json:"shareProcessNamespace"`
	} `json:"spec"`
	Status struct {
		Containers     []containerStatus `json:"containerStatuses"`
		InitContainers []containerStatus `json:"initContainerStatuses"`
	} `json:"status"`
}

type containerStatus struct {
	Name      string         `json:"name"`
	ID        string         `json:"containerID"`
	State     containerState `json:"state"`
	LastState containerState `json:"lastState"`
}

type containerState struct {
	Running    *struct{}   `json:"running"`
	Terminated termination `json:"terminated"`
}

type termination struct {
	ID         string    `json:"containerID"`
	ExitCode   int       `json:"exitCode"`
	Reason     string    `json:"reason"`
	StartedAt  time.Time `json:"startedAt"`
	FinishedAt time.Time `json:"finishedAt"`
}

// kubeletsStatuses leaves out a list that somebody else has changed, who then owns all of it.
func (p *pod) kubeletsStatuses() (statuses []containerStatus) {
	for _, w := range p.Metadata.Writers {
		if w.Manager == "kubelet" && w.Fields.Status["f:containerStatuses"] != nil {
			statuses = append(statuses, p.Status.Containers...)
		}
		if w.Manager == "kubelet" && w.Fields.Status["f:initContainerStatuses"] != nil {
			statuses = append(statuses, p.Status.InitContainers...)
		}
	}
	return statuses
}

type containerWatch struct {
	Container
	seenRunning map[string]bool // by container id
}

// judge relies on the kernel, which kills the other processes of a container when its main one exits.
func (w *containerWatch) judge(p *pod) *Proof {
	if p.Metadata.UID != w.UID || p.Spec.HostPID || p.Spec.SharesPIDs {
		return nil
	}
	for _, s := range p.kubeletsStatuses() {
		if s.Name != w.Name {
			continue
		}
		runs := s.State.Running != nil && s.ID != ""
		if runs {
			w.seenRunning[s.ID] = true
		}
		for _, end := range []termination{s.LastState.Terminated, s.State.Terminated} {
			if w.isOwn(&end) && end.isExit() && (!runs || s.ID != end.ID) {
				return newProof("its container "+w.Name+" "+end.describe(), "the kubelet of "+p.Spec.Node, end.FinishedAt)
			}
		}
	}
	return nil
}

// isOwn tells the holder's run of the container from the others. The runtime notes a start just after it has happened.
func (w *containerWatch) isOwn(end *termination) bool {
	return w.seenRunning[end.ID] && end.FinishedAt.After(w.Alive) && !end.StartedAt.IsZero() && !end.StartedAt.After(w.Alive.Add(time.Second))
}

// isExit is false for the states that stand for a lost container.
func (t *termination) isExit() bool {
	return (t.Reason == "Error" || t.Reason == "OOMKilled" || t.Reason == "Completed") && t.ExitCode >= 0 && t.ExitCode < 255
}

func (t *termination) describe() string {
	if t.Reason == "OOMKilled" {
		return "was OOMKilled"
	}
	return fmt.Sprint("exited with code ", t.ExitCode)
}
