// Command worker is the service of TestTruth that uses package leaselock. It leads once,
// and prints its work as test/chaos/cmd/worker does.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordination "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"

	"github.com/leadership-journal/journald/kube/leaselock"
)

func main() {
	var object meta.ObjectMeta
	flag.StringVar(&object.Namespace, "namespace", "", "namespace of the Lease")
	flag.StringVar(&object.Name, "name", "", "name of the Lease")
	kubeconfig := flag.String("kubeconfig", "", "file with the access to Kubernetes")
	lease := flag.Duration("lease", 0, "duration of the Lease")
	flag.Parse()
	config, err := clientcmd.BuildConfigFromFlags("", *kubeconfig)
	if err != nil {
		log.Fatal(err)
	}

	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	leaselock.RunOrDie(ctx, leaderelection.LeaderElectionConfig{
		Lock: &resourcelock.LeaseLock{
			LeaseMeta: object, Client: coordination.NewForConfigOrDie(config),
			LockConfig: resourcelock.ResourceLockConfig{Identity: fmt.Sprint(os.Getenv("POD_NAME"), "_", os.Getpid())},
		},
		LeaseDuration: *lease, RenewDeadline: *lease / 2, RetryPeriod: *lease / 8, ReleaseOnCancel: true,
		Callbacks: leaderelection.LeaderCallbacks{OnStartedLeading: work, OnStoppedLeading: func() {}},
	})
}

func work(ctx context.Context) {
	for began, name := time.Now().UnixNano(), os.Getenv("POD_NAME"); ctx.Err() == nil; {
		fmt.Println(time.Now().UnixNano(), began, name, name)
		select {
		case <-ctx.Done():
		case <-time.After(100 * time.Millisecond):
		}
	}
}
