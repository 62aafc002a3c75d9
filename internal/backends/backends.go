// Package backends has the table of the systems in which journald shows leaders,
// or observes elections. A new kind of target or observer is a row in the table,
// and a package below adapters or internal/observer.
package backends

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"

	"github.com/leadership-journal/journald/adapters/k8s"
	"github.com/leadership-journal/journald/adapters/zk"
	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/internal/lib/nearest"
	"github.com/leadership-journal/journald/internal/observer/kubernetes"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// backend is a row of the table. Its checks read no file and use no network, so
// that a configuration can be validated on any machine.
type backend struct {
	name string // its key below "observe" in the configuration, and that of its connection

	checkObserver func(*config.Observe) error
	observe       func(*config.Config, *slog.Logger) (projector.Observer, error)

	// These are set if the backend has targets.
	kinds       []string
	checkTarget func(group string, spec journal.Target) error
	writes      func(journal.Target) []string // objects that no other target may write
	connect     func(context.Context, *config.Config, *slog.Logger) (*client, error)
}

func table() []backend {
	return []backend{
		{
			name: kubernetes.Name, checkObserver: checkObservedKubernetes, observe: observeKubernetes,
			kinds: []string{k8s.ConfigMap, k8s.Lease, k8s.Election}, checkTarget: k8s.Validate, writes: k8s.Writes, connect: connectKubernetes,
		},
		{name: "etcd", checkObserver: checkObservedEtcd, observe: observeEtcd},
		{name: "consul", checkObserver: checkObservedConsul, observe: observeConsul},
		{
			name: "zookeeper", checkObserver: checkObservedZooKeeper, observe: observeZooKeeper,
			kinds: []string{zk.Kind}, checkTarget: zk.Validate, writes: zk.WrittenPaths, connect: connectZooKeeper,
		},
		{name: "patroni", checkObserver: checkObservedPatroni, observe: observePatroni},
	}
}

// backendOf returns the backend of a target. It goes by the part of the kind
// before a slash, so that the adapter explains a mistake in the rest.
func backendOf(spec journal.Target) (backend, error) {
	if spec.Kind == projector.ServiceKind {
		return backend{}, fmt.Errorf("target %s: a Service is not listed; it needs services.enabled and the annotation %s",
			spec.Name, k8s.LeaderAnnotation)
	}
	var known []string
	for _, b := range table() {
		for _, kind := range b.kinds {
			if family, _, hasSlash := strings.Cut(kind, "/"); kind == spec.Kind || (hasSlash && strings.HasPrefix(spec.Kind, family+"/")) {
				return b, nil
			}
		}
		known = append(known, b.kinds...)
	}
	return backend{}, fmt.Errorf("target %s: unknown kind %q; this version has %s%s", spec.Name, spec.Kind,
		strings.Join(known, ", "), nearest.Hint(spec.Kind, known))
}

// WithChecks adds the checks of all backends to the sources of a configuration.
func WithChecks(s config.Sources) config.Sources {
	s.ZooKeeper = zk.ValidateServers
	s.Target = func(group string, spec journal.Target) error {
		b, err := backendOf(spec)
		if err != nil {
			return err
		}
		return b.checkTarget(group, spec)
	}
	s.Writes = func(spec journal.Target) []string {
		if b, err := backendOf(spec); err == nil {
			return b.writes(spec)
		}
		return nil
	}
	s.Observe = func(system string, o *config.Observe) error {
		if i := slices.IndexFunc(table(), func(b backend) bool { return b.name == system }); i >= 0 {
			return table()[i].checkObserver(o)
		}
		return nil
	}
	return s
}

// Observers returns the observers of all systems in a configuration.
func Observers(c *config.Config, logger *slog.Logger) (all []projector.Observer, _ error) {
	for _, b := range table() {
		if !slices.Contains(c.Observe.Sources, b.name) {
			continue
		}
		o, err := b.observe(c, logger)
		if err != nil {
			return nil, fmt.Errorf("observe %s: %w", b.name, err)
		}
		all = append(all, o)
	}
	return all, nil
}

// client is the connection that all targets of a backend share.
type client struct {
	connect projector.Connect
	close   func()
}

// Targets opens targets. The client of a backend is created on first use, so a
// backend without targets needs no configuration. If creating it fails, the next
// call tries again. It is safe for concurrent use.
type Targets struct {
	ctx    context.Context // of the clients
	config *config.Config
	logger *slog.Logger

	services *k8s.Services // nil unless they are enabled

	mu      sync.Mutex
	clients map[string]*client // by the name of the backend
}

// NewTargets returns the targets of a configuration. Close them after their use.
func NewTargets(ctx context.Context, c *config.Config, logger *slog.Logger) *Targets {
	return &Targets{ctx: ctx, config: c, logger: logger, clients: map[string]*client{}}
}

// Connect is a [projector.Connect].
func (t *Targets) Connect(group string, spec journal.Target) (projector.Target, error) {
	if spec.Kind == projector.ServiceKind && t.services != nil {
		return t.services.Connect(group, spec)
	}
	b, err := backendOf(spec)
	if err == nil {
		err = b.checkTarget(group, spec)
	}
	if err != nil {
		return nil, err
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if t.clients[b.name] == nil {
		c, err := b.connect(t.ctx, t.config, t.logger)
		if err != nil {
			return nil, err
		}
		t.clients[b.name] = c
	}
	return t.clients[b.name].connect(group, spec)
}

// Close closes the clients.
func (t *Targets) Close() {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, c := range t.clients {
		c.close()
	}
}
