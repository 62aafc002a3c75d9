package kubernetes

import (
	"context"
	"fmt"
	"log/slog"
	"path"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/internal/lib/gather"
	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/internal/wire/kubeclient"
	"github.com/leadership-journal/journald/internal/wire/kubewire"
)

// Name is the name of the source.
const Name = "kubernetes"

// auditLogSourceName is the source of the records that are imported from an
// audit log of Kubernetes. They have the same groups and components.
const auditLogSourceName = "k8s-audit"

// Selection selects the elections to observe. The zero value selects all.
type Selection struct {
	Namespaces []string // if empty, all namespaces
	Selector   string   // label selector for the objects
	Exclude    []string // glob patterns of names to skip, such as test-*, leases/test-* or shop/leases/test-*
}

// Validate returns an error that names the first invalid field, or nil.
func (s *Selection) Validate() error {
	if _, err := labels.Parse(s.Selector); err != nil {
		return fmt.Errorf("selector: %w", err)
	}
	for _, pattern := range s.Exclude {
		if _, err := path.Match(pattern, ""); err != nil {
			return fmt.Errorf("exclude: %q: %w", pattern, err)
		}
	}
	return nil
}

// Source finds the leader elections of a Kubernetes cluster by watching the
// objects that serve as their locks, and records each change of a leader. It
// never writes to the cluster. It implements [observer.Source].
type Source struct {
	host            string // of the API server, for the log
	selection       Selection
	logger          *slog.Logger
	timeouts        kubeclient.Timeouts
	clients         map[schema.GroupVersion]*rest.RESTClient
	pendingRequests gather.Callers // requests that wait for a response
	decodeBuffers   kubewire.Buffers
	clientLog       logr.Logger

	positionSaveInterval time.Duration // interval at which the position is saved
	outageReportDelay    time.Duration // how long a watch may be down before the journal is told
}

const defaultOutageReportDelay = 5 * time.Second

// New returns a source. It does not connect yet.
func New(config *rest.Config, selection Selection, logger *slog.Logger) (*Source, error) {
	timeouts := kubeclient.DefaultTimeouts()
	if err := selection.Validate(); err != nil {
		return nil, fmt.Errorf("observe Kubernetes: %w", err)
	}

	s := &Source{
		host:                 redact.URLs(config.Host),
		selection:            selection,
		logger:               logger,
		timeouts:             timeouts,
		clients:              map[schema.GroupVersion]*rest.RESTClient{},
		clientLog:            logr.FromSlogHandler(logger.Handler()),
		positionSaveInterval: observer.SaveInterval,
		outageReportDelay:    defaultOutageReportDelay,
	}

	config = timeouts.Configure(config)
	if config.Transport == nil {
		// Save CPU time by reading watch events in batches, except while a
		// request is waiting for its response.
		kubeclient.GatherReads(config, &s.pendingRequests)
	}
	groups := []schema.GroupVersion{coordinationAPIGroup(), coreAPIGroup()}
	clients, err := kubeclient.New(config, groups...)
	if err != nil {
		return nil, err
	}
	for i, group := range groups {
		s.clients[group] = clients[i]
	}
	return s, nil
}

// Name implements [observer.Source].
func (s *Source) Name() string { return Name }

// Predecessors implements [observer.Source]. This source continues the terms that
// were imported from a Kubernetes audit log.
func (s *Source) Predecessors() []string { return []string{auditLogSourceName} }

// tickInterval is the interval of the search for expired locks, and of the
// checks for interruptions.
const tickInterval = 500 * time.Millisecond

// Observe implements [observer.Source].
//
// Each feed runs one watch, and passes the objects to the tracker. The tracker
// derives changes of leaders, which the queue writes to the journal. The
// calling goroutine records the periods in which a watch was down.
func (s *Source) Observe(ctx context.Context, recorder *observer.Recorder) error {
	saved, err := loadPosition(ctx, recorder, s.logger)
	if err != nil {
		return err
	}
	recorded, err := recorder.RecordedElections(ctx)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(ctx)
	q := newQueue(ctx, recorder, s.logger)
	defer q.goroutines.Wait()
	defer cancel()

	t := newTracker(s, q, &saved)
	t.locksFromAuditLog = flinkLocksFromAuditLog(recorded)
	for _, key := range recorded {
		t.knownGroups[key.Group] = true
	}
	c := &outageRecorder{provenUntil: saved.ProvenUntil, source: s, recorder: recorder, lockTracker: t, interruptedAt: saved.lastObservedAt}
	c.holders = &holderPoller{tracker: t, missing: map[observer.Key]*holderSearch{}}
	for _, query := range s.queries() {
		f := &watchFeed{
			source:         s,
			query:          query,
			lockTracker:    t,
			outageRecorder: c,
			revision:       saved.Revisions[query.name()],
			watchHealth:    watchHealth{interruptedAt: saved.lastObservedAt},
		}
		c.feeds = append(c.feeds, f)
	}

	for _, f := range c.feeds {
		q.goroutines.Go(func() { f.run(ctx) })
	}

	q.goroutines.Go(func() { s.witnessCrashes(ctx, recorder) })

	// Checking for expired locks reads from the API server and can hang. It has
	// its own goroutine, so that an outage is still recorded on time.
	q.goroutines.Go(func() {
		for sleep.For(ctx, tickInterval) {
			t.reportExpired(ctx)
		}
	})

	vacancies := &vacancyPoller{tracker: t, lastObservedAt: saved.lastObservedAt}
	for sleep.For(ctx, tickInterval) {
		if c.allWatchesWorking() {
			vacancies.poll(ctx)
		}
		t.markUnverified()
		t.reassertLeaders()
		t.rereadPatroniMembers()
		c.saveFault(ctx)
		if err := c.update(ctx); err != nil {
			return err
		}
		if c.allWatchesWorking() { // after the update, which needs an idle queue
			c.holders.poll(ctx)
		}
	}
	return context.Cause(ctx)
}
