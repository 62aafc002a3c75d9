// Package election contends for a Lease in the format of client-go, so that stock
// replicas take part in the same election.
//
// client-go's elector polls, takes a deleted Lease for a free one, and lets the
// work run on while it tries to release. So an [Elector] acquires and renews by
// itself, and client-go only gets a [Elector.Lock] that tells it the outcome.
// That keeps its callbacks, metrics and log lines.
package election

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"reflect"
	"sync"
	"time"

	"github.com/go-logr/logr"
	coordination "k8s.io/api/coordination/v1"
	typed "k8s.io/client-go/kubernetes/typed/coordination/v1"
	"k8s.io/client-go/tools/leaderelection"
	"k8s.io/client-go/tools/leaderelection/resourcelock"

	"github.com/leadership-journal/journald/kube/internal/report"
	"github.com/leadership-journal/journald/kube/internal/witness"
)

// ErrLost means that the work must stop at once. It has controller-runtime's
// words, for which people have alerts.
var ErrLost = errors.New("leader election lost")

// farewellTimeout is the longest time by which journald delays an exit.
const farewellTimeout = time.Second

// Config describes an election. The times are those of client-go.
type Config struct {
	Lock                                      *resourcelock.LeaseLock
	Labels                                    map[string]string
	LeaseDuration, RenewDeadline, RetryPeriod time.Duration

	// Pause is how long a leader that can't renew waits before it has lost.
	Pause time.Duration

	OnNewLeader func(identity string) // for other holders; may be nil
	Logger      logr.Logger
}

// validity is how long a leader may work after it has sent a renewal. It
// tolerates the same outages as client-go, if that leaves time to stop.
func (c *Config) validity() time.Duration {
	return min(c.RenewDeadline+c.RetryPeriod, (c.RenewDeadline+c.LeaseDuration)/2)
}

// requestTimeout leaves time for a second attempt after a request that hangs.
func (c *Config) requestTimeout() time.Duration { return max(c.RenewDeadline/2, time.Second) }

// Elector is one candidacy, with at most one term.
type Elector struct {
	*Term
	config   Config
	leases   typed.LeaseInterface
	reporter *report.Reporter
	changes  chan struct{} // the Lease is worth a look

	work       context.Context // ends when the work has to stop
	stopWork   context.CancelFunc
	background context.Context // ends with Close
	stop       context.CancelFunc
	tasks      sync.WaitGroup

	// campaign is held while the elector contends. lease is the version that it
	// wrote last, and passes from acquire to renew, and then to Close.
	campaign sync.Mutex
	lease    *coordination.Lease

	holding, predecessor witness.Holding
	eraseTrace           func()
}

// New returns an elector that has sent no request yet.
func New(c Config) *Elector {
	c.Logger = c.Logger.WithValues("lease", c.Lock.Describe())
	return &Elector{
		Term:    newTerm(c.Pause),
		config:  c,
		leases:  c.Lock.Client.Leases(c.Lock.LeaseMeta.Namespace),
		changes: make(chan struct{}, 1),
		holding: newHolding(&c),

		eraseTrace: func() {},
	}
}

// Open must precede the use of the lock. Its result ends with ctx, with an order
// to yield, and with the loss of the Lease. The renewals go on until Close.
func (e *Elector) Open(ctx context.Context, checks map[string]report.Check) context.Context {
	e.work, e.stopWork = context.WithCancel(ctx)
	e.background, e.stop = context.WithCancel(context.WithoutCancel(ctx))
	e.reporter = report.New(report.Config{
		Group:     e.config.Lock.LeaseMeta.Namespace,
		Component: "leases/" + e.config.Lock.LeaseMeta.Name,
		Candidate: PodName(),
		Checks:    checks,
		IsHeld:    e.IsHeld,
		Yield:     e.stopWork,
		Getenv:    os.Getenv,
		Logger:    e.config.Logger,
	})
	return e.work
}

// Work is what is known of the leader's work at the end of a candidacy.
type Work int

// The standbys wait the longer, the less is known.
const (
	Stopped  Work = iota // the Lease is released
	Stopping             // it is released with a notice, which lasts while the process does
	Overdue              // it is kept, and expires after a notice
	Running              // it is left to expire
)

// notice is the longest time for which client-go's standbys overlook a release, since they poll with a jitter.
func (c *Config) notice() time.Duration {
	return min(time.Duration((1+leaderelection.JitterFactor)*float64(c.RetryPeriod)), c.LeaseDuration)
}

// Close ends the candidacy. Set failure if the work has ended unasked. After a loss it waits for no server.
func (e *Elector) Close(work Work, failure error) {
	e.stopWork()
	e.campaign.Lock()
	defer e.campaign.Unlock()
	e.stop()
	e.tasks.Wait()

	ctx, patience := context.WithoutCancel(e.background), farewellTimeout
	release := work != Running && e.lease != nil && e.Err() == nil
	if e.lease != nil && !release {
		patience = min(patience, e.remaining()) // the work may run until the process exits
		if e.Err() == nil {
			e.config.Logger.Info("The Lease is left to expire, since the work is not known to have stopped", "wait", e.config.LeaseDuration)
		}
	}
	if release {
		e.end()
		e.spawn(func() {
			if err := e.release(ctx, work); err != nil {
				e.config.Logger.Error(err, "The Lease was not released, so the next leader waits until it expires")
			}
		})
	}
	defer e.retireTrace(work)
	farewell, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	e.reporter.Leave(farewell, release && work != Overdue, failure)
	e.tasks.Wait()
	if release && work == Stopping {
		go e.repeatNotice(ctx)
	}
}

func (e *Elector) spawn(f func()) {
	e.tasks.Add(1)
	go func() {
		defer e.tasks.Done()
		f()
	}()
}

// PodName returns the name of this candidate. A pod with hostNetwork has the host
// name of its node, and needs POD_NAME.
func PodName() string {
	host, _ := os.Hostname() // journald refuses an empty name, and the election needs none
	return cmp.Or(os.Getenv("POD_NAME"), host)
}

// LeaseLock returns the lock if it is a Lease.
func LeaseLock(lock resourcelock.Interface) (*resourcelock.LeaseLock, error) {
	if lease, ok := lock.(*resourcelock.LeaseLock); ok && lease != nil && lease.Client != nil {
		return lease, nil
	}
	return nil, fmt.Errorf("the lock is a %T, and must be a *resourcelock.LeaseLock with a client", lock)
}

// Labels reads a field of a struct that older versions of its module lack.
func Labels(pointer any, field string) (labels map[string]string) {
	if v := reflect.ValueOf(pointer).Elem().FieldByName(field); v.IsValid() {
		labels, _ = v.Interface().(map[string]string)
	}
	return labels
}
