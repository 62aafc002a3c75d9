package leaselock_test

import (
	"context"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordination "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"

	"github.com/leadership-journal/journald/kube/leaselock"
)

// This program leads while it holds a Lease, and yields if its volume is gone.
func ExampleRunOrDie() {
	cluster, err := rest.InClusterConfig()
	if err != nil {
		log.Fatal(err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()

	leaselock.RunOrDie(ctx, leaderelection.LeaderElectionConfig{
		Lock: &resourcelock.LeaseLock{
			LeaseMeta:  metav1.ObjectMeta{Namespace: "default", Name: "shop"},
			Client:     coordination.NewForConfigOrDie(cluster),
			LockConfig: resourcelock.ResourceLockConfig{Identity: os.Getenv("POD_NAME")},
		},
		LeaseDuration:   15 * time.Second,
		RenewDeadline:   10 * time.Second,
		RetryPeriod:     2 * time.Second,
		ReleaseOnCancel: true,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: func(ctx context.Context) {
				log.Println("leading with the fencing token", leaselock.Token(ctx))
				<-ctx.Done() // the leader's work goes here
			},
			OnStoppedLeading: func() { log.Println("stopped") },
		},
	}, leaselock.WithCheck("volume", func(context.Context) error {
		_, err := os.Stat("/var/lib/shop")
		return err
	}))
}
