// Package ctrljournal improves the leader election of a controller-runtime manager:
//
//	mgr, err := ctrljournal.NewManager(ctrl.GetConfigOrDie(), options) // was ctrl.NewManager
//
// The Lease stays the lock, so replicas with and without this package exclude each
// other. A leader releases the Lease when its runnables have stopped, and a standby
// takes it at once. With JOURNALD_SERVER in the environment, the manager also reports
// its terms and checks, and yields on journald's order. No election waits for journald.
//
// The process must exit when Start returns. No lease can stop a request that is
// already on its way: for that, the receiver has to compare the [Token].
//
// If Start returns an error, or GracefulShutdownTimeout is 0, the runnables may still
// work. The Lease is then not released, and a standby waits as after a crash. Package
// [github.com/leadership-journal/journald/kube/leaselock] has a table of the waits.
//
// A readyz check may depend on leading, or on a slow start. So after the start, and
// again after the election, its failures count only once it has passed.
package ctrljournal

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/record"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
	"sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/controller-runtime/pkg/manager"

	"github.com/leadership-journal/journald/kube/internal/election"
	"github.com/leadership-journal/journald/kube/internal/report"
)

// ErrLost is wrapped by the error of Start if the Lease is lost. The runnables
// may still run then, so exit at once.
var ErrLost = election.ErrLost

// Option changes how a manager leads.
type Option func(*election.Config)

// PauseFor lets a leader that can't renew its Lease wait for d instead of exiting.
// Meanwhile the writes of all clients made from the manager's GetConfig wait. They
// go on if a renewal proves that nobody else has led.
//
// Nothing else is held back, although another replica may lead during the pause.
// Call [AwaitLease] before any other effect, such as a request to a cloud's API.
func PauseFor(d time.Duration) Option { return func(c *election.Config) { c.Pause = d } }

// NewManager is like manager.New, and is just that without options.LeaderElection.
// After an order to yield, Start returns nil, since a manager starts only once.
func NewManager(config *rest.Config, options manager.Options, more ...Option) (manager.Manager, error) {
	if !options.LeaderElection || config == nil {
		return manager.New(config, options)
	}
	lock, labels, err := lockOf(cmp.Or(options.LeaderElectionConfig, config), &options)
	if err != nil {
		return nil, err
	}
	logger := options.Logger
	if logger.GetSink() == nil {
		logger = log.Log
	}
	c := election.Config{
		Lock: lock, Labels: labels, Logger: logger.WithName("ctrljournal"),
		LeaseDuration: ptr.Deref(options.LeaseDuration, 15*time.Second),
		RenewDeadline: ptr.Deref(options.RenewDeadline, 10*time.Second),
		RetryPeriod:   ptr.Deref(options.RetryPeriod, 2*time.Second),
	}
	for _, option := range more {
		option(&c)
	}
	switch {
	case c.Pause < 0:
		return nil, errors.New("the duration of PauseFor is negative")
	case c.Pause > 0 && (config.Transport != nil || options.Client.HTTPClient != nil):
		return nil, errors.New("PauseFor can't hold back the writes of a custom Transport or Client.HTTPClient; use WrapTransport")
	}

	m := &journaled{
		elector:    election.New(c),
		awaitsWork: ptr.Deref(options.GracefulShutdownTimeout, -1) != 0,
		checks:     map[string]report.Check{},
	}
	// The manager's recorder writes to the manager's cluster, which may not be that of the Lease.
	recordsEvents := options.LeaderElectionResourceLockInterface == nil &&
		cmp.Or(options.LeaderElectionConfig, config).Host == config.Host
	options.LeaderElectionResourceLockInterface, options.LeaderElectionReleaseOnCancel = m.elector.Lock(), false
	if m.Manager, err = manager.New(m.elector.Gate(config), options); err != nil {
		return nil, err
	}
	if provider, ok := m.Manager.(recorderProvider); ok && recordsEvents {
		lock.LockConfig.EventRecorder = provider.GetEventRecorderFor(lock.Identity())
	}
	return m, nil
}

// recorderProvider has a deprecated method, whose removal must not break a build.
type recorderProvider interface {
	GetEventRecorderFor(name string) record.EventRecorder
}

// Token returns the fencing token of the manager's term, which is higher than
// those of all earlier terms of its Lease. It is 0 in a standby, and without
// an election by [NewManager]. It is unrelated to journald's epochs.
func Token(m manager.Manager) uint64 {
	if j, ok := m.(*journaled); ok {
		return j.elector.Token()
	}
	return 0
}

// AwaitLease waits until the manager leads with a valid Lease, and fails once
// that is lost. For any other manager it waits until that is elected.
func AwaitLease(ctx context.Context, m manager.Manager) error {
	if j, ok := m.(*journaled); ok {
		return j.elector.AwaitHeld(ctx)
	}
	select {
	case <-m.Elected():
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

type journaled struct {
	manager.Manager
	elector    *election.Elector
	awaitsWork bool // Start returns nil only after all runnables have

	mu     sync.Mutex
	checks map[string]report.Check // nil once it has started
}

func (m *journaled) AddHealthzCheck(name string, check healthz.Checker) error {
	m.addCheck("healthz", name, check)
	return m.Manager.AddHealthzCheck(name, check)
}

func (m *journaled) AddReadyzCheck(name string, check healthz.Checker) error {
	m.addCheck("readyz", name, check)
	return m.Manager.AddReadyzCheck(name, check)
}

func (m *journaled) addCheck(endpoint, name string, check healthz.Checker) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.checks == nil {
		return // the manager refuses it
	}
	m.checks[endpoint+"/"+name] = func(ctx context.Context) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "/"+endpoint, http.NoBody)
		if err != nil {
			return err
		}
		if err = check(request); err != nil && endpoint == "readyz" {
			return report.NotReady{Err: err}
		}
		return err
	}
}

func (m *journaled) Start(ctx context.Context) (err error) {
	m.mu.Lock()
	checks := m.checks
	m.checks = nil
	m.mu.Unlock()
	if checks == nil {
		return errors.New("manager already started")
	}

	ctx = m.elector.Open(ctx, checks)
	result := make(chan error, 1)
	go func() { result <- m.Manager.Start(ctx) }()
	select {
	case err = <-result:
	case <-m.elector.Lost(): // there is no time for a graceful shutdown
	}
	if lost := m.elector.Err(); lost != nil {
		err = lost
	}
	failure := err
	if ctx.Err() != nil { // it was told to stop, and only its shutdown has failed
		failure = nil
	}
	work := election.Running
	if err == nil && m.awaitsWork {
		work = election.Stopped
	}
	m.elector.Close(work, failure)
	return err
}
