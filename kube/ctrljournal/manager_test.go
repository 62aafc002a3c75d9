package ctrljournal

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	"sigs.k8s.io/controller-runtime/pkg/manager"
)

func TestRefusedOptions(t *testing.T) {
	for want, change := range map[string]func(*manager.Options){
		"LeaderElectionID is missing":       func(o *manager.Options) { o.LeaderElectionID = "" },
		"must be leases":                    func(o *manager.Options) { o.LeaderElectionResourceLock = "configmaps" },
		"must be a *resourcelock.LeaseLock": func(o *manager.Options) { o.LeaderElectionResourceLockInterface = &resourcelock.LeaseLock{} },
		"can't hold back":                   func(o *manager.Options) { o.Client.HTTPClient = &http.Client{} },
	} {
		options := manager.Options{LeaderElection: true, LeaderElectionID: "billing", LeaderElectionNamespace: "shop"}
		change(&options)
		_, err := NewManager(&rest.Config{}, options, PauseFor(time.Minute))
		require.ErrorContains(t, err, want)
	}
}
