package ctrljournal_test

import (
	"context"
	"log"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client/config"
	"sigs.k8s.io/controller-runtime/pkg/manager"
	"sigs.k8s.io/controller-runtime/pkg/manager/signals"

	"github.com/leadership-journal/journald/kube/ctrljournal"
)

// This controller outlasts an outage of the API server of up to five minutes.
func ExampleNewManager() {
	options := manager.Options{LeaderElection: true, LeaderElectionID: "shop"}
	mgr, err := ctrljournal.NewManager(config.GetConfigOrDie(), options, ctrljournal.PauseFor(5*time.Minute))
	if err != nil {
		log.Fatal(err)
	}
	err = mgr.Add(manager.RunnableFunc(func(ctx context.Context) error {
		// The pause holds back no request to another system.
		if err := ctrljournal.AwaitLease(ctx, mgr); err != nil {
			return err
		}
		log.Println("a request to a cloud's API goes here, with the fencing token", ctrljournal.Token(mgr))
		return nil
	}))
	if err != nil {
		log.Fatal(err)
	}
	if err := mgr.Start(signals.SetupSignalHandler()); err != nil {
		log.Fatal(err)
	}
}
