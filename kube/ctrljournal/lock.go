package ctrljournal

import (
	"errors"
	"fmt"
	"os"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/uuid"
	typed "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/leadership-journal/journald/kube/internal/election"
)

const namespaceInPod = "/var/run/secrets/kubernetes.io/serviceaccount/namespace"

// lockOf returns the Lease that controller-runtime would use, and its labels.
func lockOf(config *rest.Config, o *manager.Options) (*resourcelock.LeaseLock, map[string]string, error) {
	switch {
	case o.LeaderElectionResourceLockInterface != nil:
		lock, err := election.LeaseLock(o.LeaderElectionResourceLockInterface)
		if err != nil {
			return nil, nil, fmt.Errorf("LeaderElectionResourceLockInterface: %w", err)
		}
		return lock, election.Labels(lock, "Labels"), nil
	case o.LeaderElectionResourceLock != "" && o.LeaderElectionResourceLock != resourcelock.LeasesResourceLock:
		return nil, nil, fmt.Errorf("LeaderElectionResourceLock is %q, and must be leases", o.LeaderElectionResourceLock)
	case o.LeaderElectionID == "":
		return nil, nil, errors.New("LeaderElectionID is missing; it is the name of the Lease")
	}

	namespace := o.LeaderElectionNamespace
	if namespace == "" {
		text, err := os.ReadFile(namespaceInPod)
		if err != nil {
			return nil, nil, fmt.Errorf("outside of a pod, set LeaderElectionNamespace: %w", err)
		}
		namespace = string(text)
	}

	config = rest.AddUserAgent(rest.CopyConfig(config), "leader-election")
	config.Timeout = 0 // it would end the watch; each other request has its own
	client, err := typed.NewForConfig(config)
	if err != nil {
		return nil, nil, fmt.Errorf("create the client for the Lease: %w", err)
	}
	return &resourcelock.LeaseLock{
		LeaseMeta:  meta.ObjectMeta{Namespace: namespace, Name: o.LeaderElectionID},
		Client:     client,
		LockConfig: resourcelock.ResourceLockConfig{Identity: election.PodName() + "_" + string(uuid.NewUUID())},
	}, election.Labels(o, "LeaderElectionLabels"), nil
}
