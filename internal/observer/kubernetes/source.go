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

	"github.com/leadership-journal/journald/internal/gather"
	"github.com/leadership-journal/journald/internal/kubeclient"
	"github.com/leadership-journal/journald/internal/kubewire"
	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/internal/sleep"
)

// Name is the name of the source.
const Name = "kubernetes"

// auditSource is the source of the records that are imported from an audit log
// of Kubernetes. They have the same groups and components.
const auditSource = "k8s-audit"

// Selection selects the elections to observe. The zero value selects all.
type Selection struct {
	Namespaces []string // empty: all
	Selector   string   // label selector for the objects
	Exclude    []string // patterns of the names that are left out, such as leases/test-*, or test-*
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

// Source observes the elections of one cluster.
type Source struct {
	selection Selection
	logger    *slog.Logger
	timeouts  kubeclient.Timeouts
	clients   map[schema.GroupVersion]*rest.RESTClient
	requests  gather.Callers // requests that wait for a response
	buffers   kubewire.Buffers
	clientLog logr.Logger

	saveInterval time.Duration // interval at which the position is saved
	reportAfter  time.Duration // duration of an interruption after which it is recorded while it lasts
}

// reportAfter is the value of [Source.reportAfter] outside of tests.
const reportAfter = 5 * time.Second

// New returns a source. It does not connect yet.
func New(config *rest.Config, selection Selection, logger *slog.Logger) (*Source, error) {
	t := kubeclient.DefaultTimeouts()
	if err := selection.Validate(); err != nil {
		return nil, fmt.Errorf("observe Kubernetes: %w", err)
	}
	s := &Source{
		selection: selection, logger: logger, timeouts: t, clients: map[schema.GroupVersion]*rest.RESTClient{},
		clientLog: logr.FromSlogHandler(logger.Handler()), saveInterval: observer.SaveInterval, reportAfter: reportAfter,
	}
	config = t.Configure(config)
	if config.Transport == nil {
		kubeclient.GatherReads(config, &s.requests)
	}
	groups := []schema.GroupVersion{coordination(), core()}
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

// Earlier implements [observer.Source].
func (s *Source) Earlier() []string { return []string{auditSource} }

// tickInterval is the interval of the search for expired locks, and of the
// checks for interruptions.
const tickInterval = 500 * time.Millisecond

// Observe implements [observer.Source].
func (s *Source) Observe(ctx context.Context, to *observer.Recorder) error {
	saved, err := loadPosition(ctx, to, s.logger)
	if err != nil {
		return err
	}
	recorded, err := to.Recorded(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	q := newQueue(ctx, to, s.logger)
	defer q.running.Wait()
	defer cancel()
	t := newTracker(s, q, &saved)
	t.imported = importedClusters(recorded)
	c := &coverage{source: s, recorder: to, tracker: t, since: saved.at}
	for _, query := range s.queries() {
		f := &feed{source: s, query: query, tracker: t, coverage: c, revision: saved.Revisions[query.name()], contact: contact{lostAt: saved.at}}
		c.feeds = append(c.feeds, f)
	}
	for _, f := range c.feeds {
		q.running.Go(func() { f.run(ctx) })
	}
	q.running.Go(func() { // its reads can hang, which must not delay an interruption
		for sleep.For(ctx, tickInterval) {
			t.reportExpired(ctx)
		}
	})
	for sleep.For(ctx, tickInterval) {
		if err := c.update(ctx); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}
