package k8s

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"k8s.io/klog/v2"

	"github.com/leadership-journal/journald/internal/lib/gather"
	"github.com/leadership-journal/journald/internal/wire/kubeclient"
	"github.com/leadership-journal/journald/internal/wire/kubewire"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// Kinds of targets.
const (
	ConfigMap = "k8s/configmap" // a ConfigMap in the layout Flink or JSON
	Lease     = "k8s/lease"     // a Lease for each component
	Election  = "k8s/election"  // the lock of another system's election, which journald only reads
)

// Layouts of a ConfigMap.
const (
	Flink = "flink" // for Flink: <session>,<address>
	JSON  = "json"  // the leader info
)

// Layouts of an Election. They name the object that holds the lock of the
// election.
const (
	OnLease     = "lease"     // a Lease, as client-go uses it; the default
	OnConfigMap = "configmap" // an annotation of a ConfigMap, as Flink uses it
)

// Options configure a [Client]. All fields are required.
type Options struct {
	Now    func() time.Time // clock for the times in a Lease
	Logger *slog.Logger     // log for the failures of watches
}

// Client connects journald to one Kubernetes cluster. It creates targets: sets
// of ConfigMaps or Leases in which the leaders of a group are published, or
// from which another system's election is read.
//
// All targets share the client's connections, and targets with the same object
// share one watch. A Client is safe for concurrent use.
type Client struct {
	opts        Options
	timeouts    kubeclient.Timeouts
	clientGoLog logr.Logger
	rest        map[string]*rest.RESTClient // by kind
	informers   informerSet
	recovery    recoveryProbe

	// observers are the clients, by kind, for watching objects of other
	// systems. These change with every renewal of a lock, so to save CPU time
	// their connections are read only every 50 ms, unless openingWatches has a
	// caller that is waiting for a response.
	observers map[string]*rest.RESTClient

	openingWatches gather.Callers
	eventBuffers   kubewire.Buffers

	watchSlots chan struct{} // see acquireWatchSlot
}

// maxOpeningWatches is the maximum number of watches that are opened at the
// same time. After an outage there may be thousands to open. Without a limit,
// each of them would open a new connection for a moment.
const maxOpeningWatches = 32

// NewClient returns a client of an API server. It does not connect yet. It
// ignores the rate limits and the timeout in the configuration, because the
// projector has its own limits.
func NewClient(config *rest.Config, opts Options) (*Client, error) {
	return newClient(config, opts, kubeclient.DefaultTimeouts())
}

func newClient(config *rest.Config, opts Options, t kubeclient.Timeouts) (*Client, error) {
	if config == nil || opts.Now == nil || opts.Logger == nil {
		return nil, errors.New("k8s: a configuration, a clock and a logger are needed")
	}

	c := &Client{
		opts:        opts,
		timeouts:    t,
		clientGoLog: logr.FromSlogHandler(opts.Logger.Handler()),
		informers:   informerSet{byObject: map[resource]*informer{}},
		watchSlots:  make(chan struct{}, maxOpeningWatches),
	}

	config = t.Configure(config)
	var err error
	if c.rest, err = newRESTClients(config); err != nil {
		return nil, err
	}

	// The connections of a custom transport can't be wrapped to delay reads.
	if config.Transport != nil {
		c.observers = c.rest
		return c, nil
	}
	kubeclient.GatherReads(config, &c.openingWatches)
	if c.observers, err = newRESTClients(config); err != nil {
		return nil, err
	}
	return c, nil
}

// newRESTClients returns a client for each kind of object. They share their
// connections.
func newRESTClients(config *rest.Config) (map[string]*rest.RESTClient, error) {
	var groups []schema.GroupVersion
	for _, k := range kinds() {
		groups = append(groups, k.version)
	}
	clients, err := kubeclient.New(config, groups...)
	if err != nil {
		return nil, err
	}

	all := map[string]*rest.RESTClient{}
	for i, k := range kinds() {
		all[k.name] = clients[i]
	}
	return all, nil
}

// Connect returns the target that spec describes, or the error of [Validate].
// It sends no request. It implements [projector.Connect].
func (c *Client) Connect(group string, spec journal.Target) (projector.Target, error) {
	if err := Validate(group, spec); err != nil {
		return nil, err
	}

	t := &target{
		client:  c,
		group:   group,
		spec:    spec,
		objects: map[string]*object{},
		added:   make(chan struct{}),
	}

	// Register the objects that are known now, so that they are watched even
	// before the first push.
	if t.PerComponent() {
		for _, component := range spec.Components {
			t.object(component)
		}
	} else {
		t.object(allComponents)
	}
	return t, nil
}

// withLogger makes client-go write to the client's log.
func (c *Client) withLogger(ctx context.Context) context.Context {
	return klog.NewContext(ctx, c.clientGoLog)
}

// acquireWatchSlot waits until another watch may be opened. Call the returned
// function release when the watch is open.
func (c *Client) acquireWatchSlot(ctx context.Context) (release func(), err error) {
	select {
	case c.watchSlots <- struct{}{}:
		return func() { <-c.watchSlots }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// kind is a resource type of the Kubernetes API.
type kind struct {
	name       string // ConfigMap or Lease
	version    schema.GroupVersion
	resource   string        // plural name in URLs, such as "leases"
	objectKind string        // value of an object's field kind, such as "Lease"
	wire       kubewire.Kind // selects the decoder for watch events
}

func kinds() []kind {
	return []kind{
		{
			name:       ConfigMap,
			version:    schema.GroupVersion{Version: "v1"},
			resource:   "configmaps",
			objectKind: "ConfigMap",
			wire:       kubewire.ConfigMap,
		},
		{
			name:       Lease,
			version:    schema.GroupVersion{Group: "coordination.k8s.io", Version: "v1"},
			resource:   "leases",
			objectKind: "Lease",
			wire:       kubewire.Lease,
		},
	}
}

func kindByName(name string) (kind, bool) {
	for _, k := range kinds() {
		if k.name == name {
			return k, true
		}
	}
	return kind{}, false
}
