// Command operator is the program that test/load/operator runs: a manager or a plain
// elector, each stock or with this module. It prints what it does, with the time.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"time"

	core "k8s.io/api/core/v1"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	typed "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/leadership-journal/journald/kube/ctrljournal"
	"github.com/leadership-journal/journald/kube/leaselock"
)

type operator struct {
	namespace, sick                      string
	name, second                         string
	early, crashes, readyIfElected       bool
	plain, stock, release, writes, stuck bool
	lease, renew, retry, pause           time.Duration
}

func main() {
	var o operator
	flag.StringVar(&o.namespace, "namespace", "shop", "of the Lease billing")
	flag.StringVar(&o.sick, "sick", "", "the check fails while this file exists")
	flag.BoolVar(&o.plain, "plain", false, "use client-go alone")
	flag.BoolVar(&o.stock, "stock", false, "do without this module")
	flag.BoolVar(&o.release, "release", true, "ReleaseOnCancel")
	flag.BoolVar(&o.writes, "writes", false, "the leader creates ConfigMaps")
	flag.BoolVar(&o.stuck, "stuck", false, "the work never stops")
	flag.DurationVar(&o.lease, "lease", 15*time.Second, "LeaseDuration; the other times are in the usual proportion")
	flag.DurationVar(&o.pause, "pause", 0, "PauseFor")
	flag.BoolVar(&o.early, "early", false, "OnStartedLeading returns at once, and the work is slow to stop")
	flag.BoolVar(&o.crashes, "crashes", false, "the manager's work fails when its check does")
	flag.BoolVar(&o.readyIfElected, "ready-if-elected", false, "readyz passes only in the leader")
	flag.StringVar(&o.second, "second", "", "another Lease of the plain elector, without work")
	flag.StringVar(&o.name, "name", "billing", "the Lease of the plain elector")
	flag.Parse()
	o.renew, o.retry = o.lease*2/3, o.lease*2/15
	ctrl.SetLogger(klog.Background())

	run := o.runManager
	if o.plain {
		run = o.runElector
	}
	err := run(ctrl.SetupSignalHandler())
	say("stop", 0)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func say(what string, token uint64) { fmt.Println(what, time.Now().UnixNano(), token) }

func (o *operator) check(context.Context) error {
	if _, err := os.Stat(o.sick); err == nil {
		return errors.New("the disk\nis full")
	}
	return nil
}

func (o *operator) work(ctx context.Context, token uint64, c client.Client) {
	say("start", token)
	for o.writes && ctx.Err() == nil {
		mark := &core.ConfigMap{ObjectMeta: meta.ObjectMeta{Namespace: o.namespace, GenerateName: os.Getenv("POD_NAME") + "-"}}
		if c.Create(ctx, mark) == nil {
			say("wrote", token)
		}
		time.Sleep(o.retry / 4)
	}
	<-ctx.Done()
	if o.early {
		time.Sleep(o.renew)
	}
	if o.stuck {
		select {}
	}
	say("stop", token)
}

func (o *operator) runManager(ctx context.Context) (err error) {
	options := ctrl.Options{
		LeaderElection: true, LeaderElectionID: "billing", LeaderElectionNamespace: o.namespace,
		LeaderElectionReleaseOnCancel: o.stock && o.release, GracefulShutdownTimeout: &o.renew,
		LeaseDuration: &o.lease, RenewDeadline: &o.renew, RetryPeriod: &o.retry,
	}
	options.Metrics.BindAddress = "0"
	var mgr ctrl.Manager
	if o.stock {
		// The usual lock, but for its name: outside of pods, all replicas have the same host.
		identity := resourcelock.ResourceLockConfig{Identity: fmt.Sprint(os.Getenv("POD_NAME"), "_", os.Getpid())}
		options.LeaderElectionResourceLockInterface, err = resourcelock.NewFromKubeconfig(
			resourcelock.LeasesResourceLock, o.namespace, "billing", identity, ctrl.GetConfigOrDie(), o.renew)
		if err != nil {
			return err
		}
		mgr, err = ctrl.NewManager(ctrl.GetConfigOrDie(), options)
	} else {
		mgr, err = ctrljournal.NewManager(ctrl.GetConfigOrDie(), options, ctrljournal.PauseFor(o.pause))
	}
	if err != nil {
		return err
	}
	err = errors.Join(
		mgr.AddReadyzCheck("disk", func(r *http.Request) error {
			if o.readyIfElected && ctrljournal.Token(mgr) == 0 {
				return errors.New("not elected")
			}
			return o.check(r.Context())
		}),
		mgr.Add(manager.RunnableFunc(func(ctx context.Context) error {
			if err := ctrljournal.AwaitLease(ctx, mgr); err != nil {
				return err
			}
			if o.crashes {
				for o.check(ctx) == nil && ctx.Err() == nil {
					time.Sleep(o.retry / 4)
				}
				return errors.New("no such table")
			}
			o.work(ctx, ctrljournal.Token(mgr), mgr.GetClient())
			return nil
		})))
	if err != nil {
		return err
	}
	return mgr.Start(ctx)
}

func (o *operator) runElector(ctx context.Context) error {
	var tasks wait.Group
	defer tasks.Wait()
	if o.second != "" {
		tasks.Start(func() { o.elect(ctx, o.second, func(ctx context.Context) { <-ctx.Done() }) })
	}
	work := func(ctx context.Context) { o.work(ctx, leaselock.Token(ctx), nil) }
	if o.early {
		o.elect(ctx, o.name, func(ctx context.Context) { tasks.StartWithContext(ctx, work) })
	} else {
		o.elect(ctx, o.name, work)
	}
	return nil
}

func (o *operator) elect(ctx context.Context, lease string, work func(context.Context)) {
	config := leaderelection.LeaderElectionConfig{
		Lock: &resourcelock.LeaseLock{
			LeaseMeta:  meta.ObjectMeta{Namespace: o.namespace, Name: lease},
			Client:     typed.NewForConfigOrDie(ctrl.GetConfigOrDie()),
			LockConfig: resourcelock.ResourceLockConfig{Identity: os.Getenv("POD_NAME")},
		},
		LeaseDuration: o.lease, RenewDeadline: o.renew, RetryPeriod: o.retry, ReleaseOnCancel: o.release,
		Callbacks: leaderelection.LeaderCallbacks{
			OnStartedLeading: work,
			OnStoppedLeading: func() {},
			OnNewLeader:      func(identity string) { say("sees:"+identity, 0) },
		},
	}
	if o.stock {
		leaderelection.RunOrDie(ctx, config)
	} else {
		leaselock.RunOrDie(ctx, config, leaselock.WithCheck("disk", o.check))
	}
}
