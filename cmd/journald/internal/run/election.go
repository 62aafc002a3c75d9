package run

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"

	"github.com/leadership-journal/journald/candidate"
	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/cmd/journald/internal/leaselock"
	"github.com/leadership-journal/journald/internal/lib/podname"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/lib/witness"
	"github.com/leadership-journal/journald/internal/wire/kubeclient"
	"github.com/leadership-journal/journald/journal"
)

// leadFunc does the work of a term until its context ends.
type leadFunc func(context.Context, *holding) error

// election is the way in which `journald run` comes to lead.
type election interface {
	// contend calls lead for each term, until ctx ends.
	contend(ctx context.Context, lead leadFunc) error
	// leader returns the candidate that leads, or "".
	leader(ctx context.Context) (string, error)
}

func (o *runCommand) newElection() (election, error) {
	if o.Server != "" && !strings.HasPrefix(o.Server, "http") {
		return nil, fmt.Errorf("--server %s is not an HTTP URL, such as http://127.0.0.1:8086", o.Server)
	}
	if o.instances = o.newInstances(); o.lease != "" {
		return o.newLeaseElection()
	}
	return &managedElection{o}, nil
}

func (w *will) connect(ctx context.Context, logger *slog.Logger) (client.Client, error) {
	options := client.Options{Server: w.Server, Group: w.Group, TokenFile: w.TokenFile, Instance: w.Candidate, Logger: logger}
	if !strings.HasPrefix(w.Server, "http://") {
		options.CA, options.Certificate, options.Key = w.CA, w.Certificate, w.Key
	}
	return client.Open(ctx, options)
}

// runCandidate takes part in the journal. elector is nil if journald elects.
func (o *runCommand) runCandidate(
	ctx context.Context, elector candidate.Elector, lead leadFunc, holdingOf func(context.Context, *candidate.Term) (*holding, error),
) (err error) {
	connection, err := new(o.newWill()).connect(ctx, o.logger)
	if err != nil {
		return cli.UsageError(err)
	}
	defer func() { err = errors.Join(err, connection.Close()) }()

	cfg := candidate.Config{
		Client: connection, Name: o.name, Components: []string{o.component}, Address: o.address, Priority: o.priority,
		Elector: elector, AskManaged: elector == nil, StopWithin: o.stopWithin(), Logger: o.logger,
	}
	if elector != nil { // the command gets the token of the Lease
		cfg.Labels = map[string]string{journal.TokenLabel: journal.NoToken}
	} else if container := o.container(o.group); container != "" {
		cfg.Labels = map[string]string{witness.ContainerLabel: container}
	}
	callbacks := candidate.Callbacks{OnGranted: func(ctx context.Context, t *candidate.Term) error {
		h, err := holdingOf(ctx, t)
		if err != nil {
			return err
		}
		h.will.Incarnation, h.will.Session = cfg.Incarnation, t.Session
		return o.whileReady(ctx, t, func() error { return lead(ctx, h) })
	}}
	cfg.Checks, err = o.healthChecks()
	if err = cmp.Or(err, cfg.Validate(callbacks)); err != nil {
		return cli.UsageError(err)
	}
	other := &namesake{run: o, client: connection}
	for ctx.Err() == nil {
		cfg.Incarnation = uuid.NewString()
		err = o.runIncarnation(ctx, cfg, callbacks, other)
		if other.sparesStandby = errors.Is(err, candidate.ErrReplaced); err != nil && !other.sparesStandby {
			return cli.CandidateExit(ctx, err)
		}
	}
	if o.isJob && elector == nil {
		if err := o.recordTick(ctx, connection); err != nil {
			o.logger.Info("journald was not told why the command is not run", "error", err)
		}
	}
	return nil
}

// recordBrokenJob tells journald that this host can't start a job, since nobody may read its exit code.
// With a Lease it tells nothing, so only --alert-after notices the fault.
func (o *runCommand) recordBrokenJob(ctx context.Context) {
	if !o.isJob || o.lease != "" {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), o.Timeout)
	defer cancel()
	connection, err := new(o.newWill()).connect(ctx, o.logger)
	if err == nil {
		err = errors.Join(o.recordTick(ctx, connection), connection.Close())
	}
	if err != nil {
		o.logger.Info("journald was not told why the command is not run", "error", err)
	}
}

// recordTick leaves the reason in the journal if a job has given up before it could join.
// An unfit host also joins for that moment, so that journald misses the run if no other takes it.
func (o *runCommand) recordTick(ctx context.Context, connection client.Client) error {
	var isNeeded bool
	isUnfit := isHostUnfit(o.cause())
	o.turn.update(func(t *turn) { isNeeded = !t.hasLeft && !t.hasConfirmed && (isUnfit || t.lease != 0) })
	if !isNeeded {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), o.Timeout)
	defer cancel()
	if s, err := standingOf(ctx, connection, o.name); err != nil || s.IsExternal() {
		return err
	}
	leave := &journal.Leave{Candidate: o.name, Incarnation: uuid.NewString()}
	var events []journal.Event
	add := func(d journal.Data) {
		o.amend(d)
		events = append(events, journal.Event{ID: uuid.NewString(), Source: journal.SourceOf(d), Group: o.group, Time: time.Now(), Data: d})
	}
	if isUnfit {
		add(&journal.Join{
			Candidate: o.name, Incarnation: leave.Incarnation, Components: []string{o.component}, Managed: true, Defers: true,
			Labels: map[string]string{journal.TokenLabel: "true"},
		})
	}
	add(leave)
	_, err := connection.Append(ctx, events...)
	return err
}

// runIncarnation takes part until ctx ends, or a process of the same name is in its way.
func (o *runCommand) runIncarnation(ctx context.Context, cfg candidate.Config, callbacks candidate.Callbacks, other *namesake) error {
	var waiting sync.WaitGroup
	defer waiting.Wait()
	inner, cancel := context.WithCancel(ctx)
	defer cancel()
	base := o.newClient(cfg.Client, cfg.Incarnation)
	if cfg.Elector != nil {
		waiting.Go(func() {
			defer cancel()
			_, _ = other.await(inner) // the candidate gets the same error, and logs it
		})
		cfg.Client = &leaseClient{runClient: base, mayJoin: inner, hasWon: cancel}
		return candidate.Run(ctx, cfg, callbacks)
	}
	lapsed, err := other.await(ctx)
	if err != nil && ctx.Err() == nil {
		return err
	}
	cfg.Client = &managedClient{runClient: base, lapsed: lapsed, refuse: cancel, redatings: o.redatings.Load()}
	return candidate.Run(inner, cfg, callbacks)
}

// whileReady reports the term as ready for load balancers, without holding up the work.
func (o *runCommand) whileReady(ctx context.Context, t *candidate.Term, work func() error) error {
	var report sync.WaitGroup
	defer report.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	report.Go(func() {
		if err := t.Ready(ctx, true, ""); err != nil && ctx.Err() == nil {
			o.logger.Warn("the leader can't be reported as ready", "error", err)
		}
	})
	return work()
}

// managedElection lets journald elect.
type managedElection struct {
	*runCommand
}

func (e *managedElection) contend(ctx context.Context, lead leadFunc) error {
	return e.runCandidate(ctx, nil, lead, func(ctx context.Context, t *candidate.Term) (*holding, error) {
		epoch, err := t.Epoch(ctx)
		return &holding{epoch: epoch, lease: t.Lease, will: e.newWill()}, err
	})
}

func (e *managedElection) leader(ctx context.Context) (string, error) {
	c, err := e.readComponent(ctx)
	if err != nil || c.State != "confirmed" || c.Term == nil {
		return "", err
	}
	return c.Term.Candidate, nil
}

// leaseElection lets a Kubernetes Lease decide, and reports to journald if there is one.
type leaseElection struct {
	*runCommand
	lock *leaselock.Lock
}

func (o *runCommand) newLeaseElection() (election, error) {
	switch problems := validation.IsDNS1123Subdomain(o.lease); {
	case len(problems) > 0:
		return nil, fmt.Errorf("--lease %q: %s", o.lease, problems[0])
	case o.leaseDuration < time.Second || o.leaseDuration > 24*time.Hour || o.leaseDuration%time.Second != 0:
		return nil, fmt.Errorf("--lease-duration %s is not whole seconds from 1s to 24h", o.leaseDuration)
	case o.Server == "" && o.alertAfter != 0:
		return nil, errors.New("--alert-after needs a journald, which raises the alert: set --server")
	case o.Server == "" && len(o.checks) > 0:
		return nil, errors.New("--check needs a journald, which compares the candidates: set --server")
	}
	lock, err := new(o.newWill()).newLock(leaselock.Options{
		Identity: podname.Of(o.name) + "_" + uuid.NewString(), Logger: o.logger,
		Holding: witness.Holding{Candidate: o.name, Container: o.container(o.group), Delay: o.lockDelay},
		OnWait:  func(holder string) { o.noteHolder(holder, o.leaseDuration) },
	})
	return &leaseElection{runCommand: o, lock: lock}, err
}

// newLock completes the options with the Lease.
func (w *will) newLock(options leaselock.Options) (*leaselock.Lock, error) {
	rules := clientcmd.NewDefaultClientConfigLoadingRules()
	rules.ExplicitPath = w.Kubeconfig
	load := func() clientcmd.ClientConfig {
		return clientcmd.NewNonInteractiveDeferredLoadingClientConfig(rules, &clientcmd.ConfigOverrides{})
	}
	cluster, err := kubeclient.Renewing(func() (*rest.Config, error) { return load().ClientConfig() })
	namespace, _, namespaceErr := load().Namespace()
	if err = cmp.Or(err, namespaceErr); err != nil {
		return nil, fmt.Errorf("--lease needs a pod or --kubeconfig: %w", err)
	}
	options.Namespace, options.Name, options.Duration = namespace, w.Lease, w.LeaseDuration
	return leaselock.New(cluster, options)
}

func (e *leaseElection) contend(ctx context.Context, lead leadFunc) error {
	current := func() *holding {
		h := &holding{epoch: e.lock.Token(), lease: e.lock.Remaining, will: e.newWill()}
		h.will.Holding = e.lock.Holding
		return h
	}
	if e.Server != "" {
		return e.runCandidate(ctx, e.elect, lead, func(context.Context, *candidate.Term) (*holding, error) { return current(), nil })
	}
	for ok := true; ok; ok = sleep.For(ctx, time.Second) {
		err := e.hold(ctx, func(ctx context.Context) error {
			e.logger.Info("started leading", "epoch", e.lock.Token())
			return cmp.Or(lead(ctx, current()), context.Cause(ctx))
		})
		if ctx.Err() == nil {
			e.logger.Warn("standing by", "error", err)
		}
	}
	return nil
}

// elect is a [candidate.Elector].
func (e *leaseElection) elect(ctx context.Context, _ string, lead func(context.Context, candidate.Leadership) error) error {
	return e.hold(ctx, func(ctx context.Context) error {
		e.predecessor.Store(new(e.lock.Predecessor()))
		defer e.predecessor.Store(nil)
		return lead(ctx, candidate.Leadership{Lock: &journal.Lock{Kind: "lease", Revision: e.lock.Token()}, Follows: journal.AnySession})
	})
}

func (e *leaseElection) hold(ctx context.Context, work func(context.Context) error) error {
	err := e.lock.Hold(ctx, work)
	if apierrors.IsForbidden(err) { // not final, since an API server that starts says so too
		return fmt.Errorf("%w; it needs the rights get, create, update and watch", err)
	}
	return err
}

func (e *leaseElection) leader(ctx context.Context) (string, error) {
	holder, err := e.lock.Holder(ctx)
	if i := strings.LastIndexByte(holder, '_'); i >= 0 {
		holder = holder[:i]
	}
	return holder, err
}
