// Package leaselock improves the leader election of client-go:
//
//	config.ReleaseOnCancel = true
//	leaselock.RunOrDie(ctx, config) // was leaderelection.RunOrDie
//
// The Lease stays the lock, so replicas with and without this package exclude each
// other. A standby takes a released Lease at once, if OnStartedLeading has returned
// only when the work has stopped, and else soon after the process has exited.
// With JOURNALD_SERVER in the environment, the terms
// and checks are reported, and the leader yields on journald's order. No election
// waits for journald.
//
// No lease can stop a request that is already on its way: for that, the receiver
// has to compare the [Token].
//
// # When the next leader starts
//
// The times are for a LeaseDuration of 15 s, a RenewDeadline of 10 s and a RetryPeriod of 2 s.
//
//	OnStartedLeading                   the next leader starts
//	returns when its work has stopped  at once
//	returns early                      about 5 s after the process has exited, or after 30 s if it does not exit
//	returns early, and journald        after 15 s
//	  has ordered the yield
//	never returns                      after 15 s
//
// After an early return, a standby without this package may start while the old process still runs.
//
// # How long a standby waits
//
// A leader stops 12 s after its last successful renewal, or as soon as it sees another holder.
//
//	situation                                 wait  because
//	the Lease was released                    none  the work has stopped
//	the holder's crash is proven              none  likewise; JOURNALD_LOCK_DELAY adds a delay
//	the holder stops renewing                 15 s  it may still work, also if a namesake has started
//	a stock elector has released the Lease     2 s  client-go releases before the work has stopped
//	a stock elector stops renewing            25 s  client-go works on for up to 10 s while it tries to release
//	the Lease was deleted                     25 s  the holder may still work, and create it again
//	the Lease does not exist at the start     15 s  it may have been deleted under a holder that still works
//
// A standby that is unhealthy or excluded, or not the successor that journald has named, waits 2 to 4 s longer, so that others go first.
// A stock elector does not.
package leaselock

import (
	"context"
	"errors"
	"time"

	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/klog/v2"

	"github.com/leadership-journal/journald/kube/internal/election"
	"github.com/leadership-journal/journald/kube/internal/report"
)

// Option adds to what is reported.
type Option func(checks map[string]report.Check)

// WithCheck adds a health check. journald moves the leadership away from a process
// in which it keeps failing, if a standby passes.
func WithCheck(name string, check func(context.Context) error) Option {
	return func(checks map[string]report.Check) { checks[name] = check }
}

type tokenKey struct{}

// Token returns the fencing token in the context of OnStartedLeading, and else 0.
// It is higher than those of all earlier terms of the Lease, and unrelated to
// journald's epochs.
func Token(ctx context.Context) uint64 {
	token, _ := ctx.Value(tokenKey{}).(uint64)
	return token
}

// RunOrDie is [Run], and panics if the configuration is invalid.
func RunOrDie(ctx context.Context, config leaderelection.LeaderElectionConfig, options ...Option) {
	if err := Run(ctx, config, options...); err != nil {
		panic(err)
	}
}

// Run contends and leads until ctx ends, the Lease is lost or journald orders a
// yield. It then calls OnStoppedLeading. An error is about the configuration.
//
// With ReleaseOnCancel it first waits up to RenewDeadline for OnStartedLeading to
// return, and only then releases the Lease. After a loss it does neither.
func Run(ctx context.Context, config leaderelection.LeaderElectionConfig, options ...Option) error {
	lock, err := election.LeaseLock(config.Lock)
	callbacks, releases := config.Callbacks, config.ReleaseOnCancel
	switch {
	case err != nil:
		return err
	case config.Coordinated:
		return errors.New("a coordinated election is decided by the API server; use package leaderelection")
	case callbacks.OnStartedLeading == nil || callbacks.OnStoppedLeading == nil:
		return errors.New("both OnStartedLeading and OnStoppedLeading are needed")
	}
	logger := klog.FromContext(ctx)
	e := election.New(election.Config{
		Lock: lock, Labels: election.Labels(lock, "Labels"), OnNewLeader: callbacks.OnNewLeader, Logger: logger,
		LeaseDuration: config.LeaseDuration, RenewDeadline: config.RenewDeadline, RetryPeriod: config.RetryPeriod,
	})

	returned := make(chan bool, 1) // whether it has lasted as long as the term
	config.Lock, config.ReleaseOnCancel = e.Lock(), false
	config.Callbacks.OnStoppedLeading = func() {} // the user's often exits, so it comes last
	config.Callbacks.OnStartedLeading = func(ctx context.Context) {
		callbacks.OnStartedLeading(context.WithValue(ctx, tokenKey{}, e.Token()))
		returned <- ctx.Err() != nil
	}
	stock, err := leaderelection.NewLeaderElector(config)
	if err != nil {
		return err
	}
	if config.WatchDog != nil {
		config.WatchDog.SetLeaderElection(stock)
	}
	checks := map[string]report.Check{}
	for _, option := range options {
		option(checks)
	}

	stock.Run(e.Open(ctx, checks))
	work := election.Running
	if releases && stock.IsLeader() {
		work = awaitWork(ctx, &config, returned, e.Lost())
	}
	if err := e.Err(); err != nil {
		logger.Error(err, "Stopped leading", "lease", lock.Describe())
	}
	e.Close(work, nil)
	callbacks.OnStoppedLeading()
	return nil
}

// awaitWork waits for the return of OnStartedLeading, which tells whether that has lasted as long as the term.
func awaitWork(ctx context.Context, config *leaderelection.LeaderElectionConfig, returned <-chan bool, lost <-chan struct{}) election.Work {
	logger := klog.FromContext(ctx).WithValues("lease", config.Lock.Describe())
	for slow, late := time.After(config.RetryPeriod/2), time.After(config.RenewDeadline); ; {
		select {
		case hasLasted := <-returned:
			if hasLasted {
				return election.Stopped
			}
			logger.Info("The standbys have to wait, since OnStartedLeading has returned early and its work may still run")
			if ctx.Err() == nil {
				return election.Running // goroutines may heed only the caller's context, which a yield does not end
			}
			return election.Stopping
		case <-slow:
			logger.Info("Waiting for OnStartedLeading to return before the Lease is released", "wait", config.RenewDeadline)
		case <-late:
			logger.Info("The Lease is not released but shortened, since OnStartedLeading has not returned")
			return election.Overdue
		case <-lost:
			return election.Running
		}
	}
}
