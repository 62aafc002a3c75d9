package main

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/leadership-journal/journald/adapters/kv"
	"github.com/leadership-journal/journald/alive"
	"github.com/leadership-journal/journald/archive"
	"github.com/leadership-journal/journald/archive/ledger"
	"github.com/leadership-journal/journald/config"
	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/history/records"
	"github.com/leadership-journal/journald/internal/lib/tlsfile"
	"github.com/leadership-journal/journald/internal/nats/cluster"
	"github.com/leadership-journal/journald/internal/nats/natsgateway"
	"github.com/leadership-journal/journald/internal/nats/natsserver"
	"github.com/leadership-journal/journald/internal/nats/sessionkey"
	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/internal/service/status"
	"github.com/leadership-journal/journald/journal/natslog"
	"github.com/leadership-journal/journald/journal/stream"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/server"
)

// node is one running journald server. It owns the parts and wires them
// together:
//
//	HTTP API --> journal (NATS JetStream) --> projector --> targets
//	                 |
//	                 +--> keeper --> snapshots, signed checkpoints
//
// The projector applies the journal's records to its in-memory state, decides
// on leaders, and publishes them to the targets, such as ConfigMaps and znodes.
//
// The life cycle is open, run, close. close must be called even if open fails.
type node struct {
	*process
	logger   *slog.Logger
	level    *slog.LevelVar
	sources  config.Sources
	listener net.Listener
	startup  *server.Startup // answers requests until all parts are open

	tls            *tlsfile.Server         // nil without tls.cert
	credentials    map[string]func() error // by configuration key: why its files can't be read now
	sessionKey     *sessionkey.Key         // nil without a sign-in
	authenticators []access.Authenticator
	access         atomic.Pointer[access.Control] // if nil, all requests are allowed

	mu        sync.Mutex // held while the configuration is being reloaded
	effective *config.Effective

	// These are set by open.
	log        *stream.Log   // the journal
	leaders    *kv.Bucket    // publishes the leaders in NATS
	heartbeats *alive.Bucket // shows which candidates are alive
	targets    *targetConnector
	archive    *archive.Store // snapshots
	seals      seals
	observers  []projector.Observer
	projector  *projector.Projector
	keeper     *archive.Keeper
	server     *server.Server
	status     *status.Sampler

	natsClients *natsserver.ClientRegistry // nil unless the embedded server asks for identities
	gateway     *natsgateway.Gateway       // nil if no NATS client needs it
}

const (
	// openTimeout is the maximum time until an embedded server has read its
	// files, or external servers have answered.
	openTimeout = time.Minute

	// leaseDuration is the duration of the lease that makes one of several
	// journald instances the active one. It outlasts an election in NATS and the
	// pauses of an overloaded machine. A dead holder is replaced sooner.
	leaseDuration = 10 * time.Second
)

// open connects to the journal and creates the other parts in dependency order.
// Meanwhile n.startup tells readiness probes which step is in progress.
func (n *node) open(ctx context.Context) error {
	options, err := n.streamOptions()
	if err != nil {
		return err
	}
	if options.Embedded != nil {
		options.Embedded.Progress = n.startup
	}

	n.startup.WaitFor(n.journalServers())
	if n.log, err = openJournal(ctx, options); err != nil {
		return err
	}
	openCtx, cancel := context.WithTimeout(ctx, openTimeout)
	defer cancel()

	n.startup.WaitFor("the key-value buckets")
	if err := n.openBuckets(openCtx, n.log.Replicas()); err != nil {
		return err
	}

	n.startup.WaitFor("the journal, its snapshots and seals")
	lastSequence, err := n.log.Last(openCtx)
	if err != nil {
		return unreachableError(fmt.Errorf("read the journal: %w", err))
	}

	snapshot, err := n.openArchive(openCtx, n.log.Replicas())
	if err != nil {
		return err
	}

	lastSealed, err := n.openSeals(openCtx, n.log.Replicas())
	if err != nil {
		return err
	}

	lastPublished, err := n.leaders.Newest(openCtx)
	if err != nil {
		return unreachableError(err)
	}

	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	version, revision := versions()
	metrics, err := server.NewMetrics(registry, server.MetricsOptions{
		Since:     lastSequence,
		Sealed:    lastSealed,
		MaxSeries: n.effective.Metrics.MaxSeries,
		Version:   version,
		Revision:  revision,
	})
	if err != nil {
		return fmt.Errorf("create the metrics: %w", err)
	}

	// A record that was published or sealed once must still exist. If the
	// journal ends earlier, it has lost records, and the projector refuses it.
	known := max(lastPublished, lastSealed)
	err = n.newProjector(ctx, projector.Config{View: snapshot, Known: known, Meter: metrics})
	if err != nil {
		return err
	}
	if err := n.projector.CheckLog(openCtx); err != nil {
		return unreachableError(err)
	}

	if err := n.newServer(ctx, registry, metrics); err != nil {
		return err
	}
	return n.startGateway(ctx, registry)
}

// openJournal opens the journal. A member of a cluster waits for the others
// without a limit, since they need it for their majority.
func openJournal(ctx context.Context, options stream.Options) (*stream.Log, error) {
	if options.Embedded == nil || options.Embedded.Cluster == nil {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, openTimeout)
		defer cancel()
	}
	log, err := stream.Open(ctx, options)
	if err != nil {
		return nil, unreachableError(err)
	}
	return log, nil
}

// openBuckets opens the key-value buckets for leaders and heartbeats.
func (n *node) openBuckets(ctx context.Context, replicas int) (err error) {
	js := n.log.JetStream()
	n.leaders, err = kv.Open(ctx, js, kv.Options{Replicas: replicas, Logger: n.logger})
	if err != nil {
		return unreachableError(fmt.Errorf("open the key-value bucket: %w", err))
	}

	n.heartbeats, err = alive.Open(ctx, js, alive.Options{Replicas: replicas, Logger: n.logger})
	if err != nil {
		return unreachableError(fmt.Errorf("open the heartbeat bucket: %w", err))
	}
	return nil
}

// newProjector creates the projector, its targets and the keeper of snapshots.
func (n *node) newProjector(ctx context.Context, c projector.Config) (err error) {
	n.targets = &targetConnector{
		ctx:        context.WithoutCancel(ctx),
		kubernetes: n.effective.Kubernetes,
		zookeeper:  n.effective.ZooKeeper,
		logger:     n.logger,
	}
	if c.Observers, err = newObservers(&n.effective.Config, n.logger); err != nil {
		return err
	}

	n.observers = c.Observers
	c.Positions = observer.NewPositions(n.log.JetStream(), n.log.Replicas())
	c.Instance = n.effective.Instance
	c.Log = n.log
	c.Lease = n.log.NewLease(leaseDuration)
	c.Connect = n.targets.connect
	c.Leaders, c.ScanLeaders = n.leaders.Target, n.leaders.Scan
	c.Alive = n.heartbeats
	c.Settings = n.effective.Settings()
	c.Logger = n.logger
	c.CommonRules = func() int { return n.status.CommonRules() }
	c.Redirect = n.redirect()
	c.Seed = rand.Uint64()
	if n.projector, err = projector.New(c); err != nil {
		return err
	}
	n.keeper, err = n.newKeeper()
	return err
}

// newServer creates the HTTP API.
func (n *node) newServer(
	ctx context.Context, registry *prometheus.Registry, metrics *server.Metrics,
) (err error) {
	options := server.Options{
		Log:            n.log,
		SparingLog:     stream.SparingLog{Log: n.log},
		Reader:         records.New(n.log),
		Projector:      n.projector,
		Archive:        n.archive,
		Seals:          ledger.NewProver(n.seals.store),
		Key:            n.seals.signingKey,
		Alive:          n.heartbeats,
		Metrics:        metrics,
		Gatherer:       registry,
		Size:           n.size,
		ConfirmedEnd:   n.confirmedEnd,
		Durability:     n.durability,
		AppendObstacle: n.log.Obstacle,
		Logger:         n.logger,
		Access:         n.access.Load,
		HasApprovals:   n.hasApprovals,
		Hosts:          n.effective.Hosts,
	}
	if member, ok := n.log.Server().(*cluster.Member); ok {
		options.Cluster = member
	}
	if n.sources.File != "" {
		options.Reload = n.reload
	}
	n.status = n.newStatusSampler(options.Cluster)
	options.Status = n.status
	n.server, err = server.New(context.WithoutCancel(ctx), options)
	return err
}

func (n *node) size(ctx context.Context) (server.JournalSize, error) {
	info, err := n.log.BestInfo(ctx)
	return server.JournalSize{Last: info.Last, Age: info.MajorityAge, Bytes: info.Bytes, MaxBytes: info.MaxBytes}, err
}

func (n *node) confirmedEnd(ctx context.Context) (uint64, error) {
	info, err := n.log.ConfirmedInfo(ctx)
	if errors.Is(err, natslog.ErrUnconfirmable) {
		err = fmt.Errorf("%w: %w", errors.ErrUnsupported, err)
	}
	return info.Last, err
}

func (n *node) durability() (verified bool, detail string) {
	d := n.log.Durability()
	return d.Verified, d.Detail
}

// run serves until ctx ends or a part fails, and then shuts down in three
// stages. The HTTP API stops first, so that the projector can still apply all
// accepted events and update the targets. The projector stops next, and the
// keeper last, so that the final record still gets a checkpoint.
func (n *node) run(ctx context.Context) error {
	// The later stages must outlive ctx. They are stopped explicitly below.
	projecting := newTaskGroup(context.WithoutCancel(ctx))
	projecting.start("the projector failed", n.projector.Run)

	archiving := newTaskGroup(context.WithoutCancel(ctx))
	archiving.start("storing snapshots and checkpoints failed", n.keeper.Run)
	archiving.start("the journal can't be trusted", n.checkSeals)

	leastMemory := uint64(looseMemoryLimit)
	if len(n.effective.Auth.Limits) > 0 {
		leastMemory = tightMemoryLimit
	}

	serving := newTaskGroup(ctx)
	serving.start("the HTTP API failed", func(ctx context.Context) error {
		return n.server.Serve(ctx, n.listener)
	})
	serving.start("journald needs a restart", n.awaitCluster)
	serving.start("limiting the memory failed", func(ctx context.Context) error { return n.process.limitMemory(ctx, leastMemory) })
	if n.sessionKey != nil {
		replicas := n.log.Replicas()
		serving.start("sharing the key of the sessions failed", func(ctx context.Context) error {
			n.sessionKey.Run(ctx, n.log.JetStream(), replicas, n.logger)
			return nil
		})
	}
	serving.start("reloading failed", n.reloadOnHangup)
	serving.start("notifying systemd failed", n.notifySystemd)
	serving.start("journald needs a restart", n.awaitDiskSpace)
	serving.start("another part has stopped", func(ctx context.Context) error {
		select {
		case <-projecting.ctx.Done():
		case <-archiving.ctx.Done():
		case <-ctx.Done():
			return nil
		}
		return errors.New("see its error")
	})

	err := serving.wait()
	n.stopGateway()
	if failed := errors.Join(projecting.stop(), archiving.stop()); failed != nil {
		return unreachableError(failed)
	}
	return err
}

// close closes the parts that were opened, in reverse order.
func (n *node) close(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), stopTimeout)
	defer cancel()

	n.stopGateway()
	var errs []error
	if n.startup != nil {
		if err := n.startup.Close(ctx); err != nil {
			errs = append(errs, fmt.Errorf("end the first requests: %w", err))
		}
	}

	if err := n.listener.Close(); err != nil && !errors.Is(err, net.ErrClosed) {
		errs = append(errs, fmt.Errorf("close the listener: %w", err))
	}
	if n.targets != nil {
		n.targets.close()
	}
	if n.leaders != nil {
		if err := n.leaders.Close(ctx); err != nil {
			errs = append(errs, fmt.Errorf("close the key-value bucket: %w", err))
		}
	}

	if n.log != nil {
		if err := n.log.Close(ctx); err != nil {
			errs = append(errs, fmt.Errorf("close the journal: %w", err))
		}
	}
	return errors.Join(errs...)
}

// awaitDiskSpace returns an error once a full disk has space again. After
// running out of space, the embedded NATS server accepts no writes until it is
// restarted. The error ends the process, so that its supervisor can do that.
func (n *node) awaitDiskSpace(ctx context.Context) error {
	if err := n.log.AwaitRoom(ctx); err != nil {
		return unreachableError(err)
	}
	return nil
}

func (n *node) reloadOnHangup(ctx context.Context) error {
	for {
		select {
		case <-n.hangups:
			_ = n.reload(ctx) // the error is logged, and the current configuration stays in effect
		case <-ctx.Done():
			return nil
		}
	}
}

// reload reads the configuration again. If it has an error, the current one
// stays in effect. A fault in a file with credentials is returned too, but holds
// up no change of the rules.
func (n *node) reload(ctx context.Context) error {
	n.mu.Lock()
	defer n.mu.Unlock()

	next, err := config.Load(n.sources)
	if err != nil {
		n.logger.ErrorContext(ctx, "invalid configuration, keeping the present one", "error", err)
		return err
	}
	if err := n.projector.Configure(ctx, next.Settings()); err != nil {
		return err
	}

	n.level.Set(parseLevel(next.Log.Level))
	n.setRules(next)
	logWarnings(ctx, n.logger, next)
	if keys := next.RestartKeys(n.effective); len(keys) > 0 {
		n.logger.WarnContext(ctx, "some changed settings need a restart", "keys", keys)
	}

	n.effective = next
	if err := n.checkCredentials(); err != nil {
		n.logger.ErrorContext(ctx, "reload incomplete", "error", err)
		return err
	}
	n.logger.InfoContext(ctx, "configuration reloaded", "groups", len(next.Groups))
	return nil
}

// hasApprovals reports whether the configuration in force requires approvals in a group.
func (n *node) hasApprovals(group string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	settings := n.effective.Settings()
	if g, ok := settings.Groups[group]; ok {
		return len(g.Policy.Approvals.Orders) > 0
	}
	return len(settings.Defaults.Approvals.Orders) > 0
}

// location describes where the journal is.
func (n *node) location() string {
	if n.effective.NATS.Embedded {
		return "in " + n.effective.Data
	}
	return "on other NATS servers"
}

// journalServers describes the servers that startup is waiting for. The text is
// shown by /readyz, so it omits their URLs, which may contain passwords.
func (n *node) journalServers() string {
	switch c := &n.effective.NATS; {
	case !c.Embedded:
		return "the NATS servers of nats.url, and their leader of the journal"
	case c.Cluster.Name != "":
		return "a majority of the servers of the NATS cluster " + c.Cluster.Name
	}
	return "the embedded NATS server to read its files"
}

func (n *node) streamOptions() (stream.Options, error) {
	c := &n.effective.NATS
	o := stream.Options{
		Replicas: c.Replicas,
		MaxBytes: int64(c.MaxBytes),
		Instance: n.effective.Instance,
		Logger:   n.logger,
	}
	if !c.Embedded {
		o.URL = c.URL
		o.DataDir = n.effective.Data
		o.Credentials = c.Credentials
		o.SystemCredentials = c.SystemCredentials
		var err error
		o.TLS, err = clientTLS(&c.TLS)
		return o, err
	}

	dir, err := filepath.Abs(n.effective.Data)
	if err != nil {
		return o, fmt.Errorf("find the data directory: %w", err)
	}

	o.Embedded = &stream.Embedded{Dir: dir, Listen: c.Listen, MaxStore: int64(c.MaxStore)}
	if c.Cluster.Name != "" {
		o.Embedded.Cluster = &stream.Cluster{
			Name:   c.Cluster.Name,
			Listen: c.Cluster.Listen,
			Routes: c.Cluster.Routes,
		}
	}
	return o, n.secureEmbedded(o.Embedded)
}

// clientTLS returns the TLS configuration for NATS, or nil without files.
func clientTLS(c *config.TLS) (*tls.Config, error) {
	out, err := loadTLS(c)
	if err != nil {
		return nil, usageError(fmt.Errorf("nats.%w", err))
	}
	return out, nil
}

// loadTLS loads the TLS configuration of a client from its files. Without files
// it is nil.
func loadTLS(c *config.TLS) (*tls.Config, error) {
	out, err := tlsfile.Files{CA: c.CA, Certificate: c.Cert, Key: c.Key}.Load()
	if err != nil {
		return nil, fmt.Errorf("tls: %w", err)
	}
	return out, nil
}
