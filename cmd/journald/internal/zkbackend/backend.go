// Package zkbackend runs scenarios (scripted incidents, see package scenario)
// against a real ZooKeeper instead of a simulated one.
//
// The znodes are reached in two ways. journald writes them through its
// production adapter, with the scenario's faults injected into the
// transactions. The scenario uses a separate, fault-free connection to inspect
// the result and to play other writers.
package zkbackend

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/leadership-journal/journald/adapters/zk"
	"github.com/leadership-journal/journald/cmd/journald/internal/sessions"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/scenario"
)

const (
	sessionTimeout = 10 * time.Second
	leaderDir      = "/leader"
	entryPattern   = leaderDir + "/{component}/connection_info"
	fenceDir       = "/leadership-journal"
)

// Backend creates a znode with the layout flink for each component, in a new
// directory for each target, so that scenarios don't share nodes.
type Backend struct {
	servers []string // without a chroot
	root    string   // the chroot, or empty
	tree    *tree
	logger  *slog.Logger
}

// New connects to the servers. It returns [ErrUnreachable] if none can be
// reached. The last server may end in a chroot, in which all nodes are created.
func New(servers []string, logger *slog.Logger) (*Backend, error) {
	if err := zk.ValidateServers(servers); err != nil {
		return nil, err
	}
	hosts, root := splitChroot(servers)
	tree, err := dial(hosts)
	if err != nil {
		return nil, err
	}
	return &Backend{servers: hosts, root: root, tree: tree, logger: logger}, nil
}

// Close closes the connection.
func (b *Backend) Close() { b.tree.close() }

// Check implements [scenario.Backend]. It refuses targets that the adapter
// can't write: guarded ones, and components with a / in their name.
func (b *Backend) Check(spec journal.Target, components []string) error {
	if spec.Kind == scenario.LockKind {
		return fmt.Errorf("target %s: ZooKeeper has no locks of Kubernetes", spec.Name)
	}
	for _, component := range components {
		if strings.Contains(component, "/") {
			return fmt.Errorf("target %s: the name of a znode can't have a /, unlike component %s",
				spec.Name, component)
		}
	}
	return zk.Validate("scenario", withPath(spec))
}

// withPath returns a target with the kind, layout and path of this backend.
func withPath(spec journal.Target) journal.Target {
	spec.Kind = zk.Kind
	spec.Layout = zk.Flink
	spec.Path = entryPattern
	return spec
}

// Open implements [scenario.Backend].
func (b *Backend) Open(
	ctx context.Context, group string, spec journal.Target,
) (scenario.Object, error) {
	id, err := uuid.NewRandom()
	if err != nil {
		return nil, fmt.Errorf("create a name for the nodes of %s: %w", spec.Name, err)
	}

	base := b.root + "/journald-scenario-" + id.String()
	servers := slices.Clone(b.servers)
	servers[len(servers)-1] += base // a path after the last server is the chroot
	client, err := zk.NewClient(context.WithoutCancel(ctx), zk.Options{
		Servers:        servers,
		SessionTimeout: sessionTimeout,
		Logger:         b.logger,
		Wrap:           gateWrite,
	})
	if err != nil {
		return nil, err
	}

	if err := b.tree.makeNode(ctx, base); err != nil {
		client.Close()
		return nil, err
	}
	return &object{
		tree:   b.tree,
		client: client,
		base:   base,
		group:  group,
		spec:   withPath(spec),
		names:  sessions.Names{},
	}, nil
}

// object is the subtree of one target. Each component has two znodes there: the
// entry with its leader, and the fence, a journal sequence that keeps older
// writes out.
//
//	BASE/leader/COMPONENT/connection_info           entry
//	BASE/leadership-journal/GROUP/TARGET/COMPONENT  fence
type object struct {
	tree   *tree
	client *zk.Client // its chroot is base
	base   string
	group  string
	spec   journal.Target
	names  sessions.Names
}

func (o *object) entryPath(component string) string {
	id := component
	switch component { // Flink's names in ZooKeeper
	case "resourcemanager":
		id = "resource_manager"
	case "restserver":
		id = "rest_server"
	}
	return o.base + leaderDir + "/" + id + "/connection_info"
}

func (o *object) fencePath(component string) string {
	return o.base + fenceDir + "/" + o.group + "/" + o.spec.Name + "/" + component
}

// fence is the part of a fence that scenarios use.
type fence struct {
	Sequence uint64 `json:"sequence"`
}

// Target implements [scenario.Object].
func (o *object) Target() (projector.Target, error) {
	target, err := o.client.Connect(o.group, o.spec)
	if err != nil {
		return nil, err
	}
	return o.names.Target(target), nil
}

// Show implements [scenario.Object].
func (o *object) Show(ctx context.Context, component string) (scenario.State, error) {
	state := scenario.State{Entries: map[string]*journal.LeaderInfo{}}
	entry, err := o.tree.read(ctx, o.entryPath(component))
	if err != nil {
		return state, err
	}

	fenceNode, err := o.tree.read(ctx, o.fencePath(component))
	if err != nil {
		return state, err
	}

	state.Revision = max(entry.revision, fenceNode.revision)
	if fenceNode.exists {
		var f fence
		if err := json.Unmarshal(fenceNode.data, &f); err != nil {
			return state, fmt.Errorf("read the fence of %s: %w", component, err)
		}
		state.Sequence = f.Sequence
	}
	if len(entry.data) == 0 {
		return state, nil
	}

	address, session, err := decode(entry.data)
	if err != nil {
		return state, fmt.Errorf("read the entry of %s: %w", component, err)
	}
	state.Entries[component] = &journal.LeaderInfo{Session: o.names[session], Address: address}
	return state, nil
}

// Write implements [scenario.Object].
func (o *object) Write(ctx context.Context, c scenario.Change) error {
	changes, err := o.changes(ctx, c)
	if err == nil {
		err = o.tree.write(ctx, changes)
	}
	if err != nil {
		return fmt.Errorf("change the entry of %s: %w", c.Component, err)
	}
	return nil
}

// changes returns the requests that change an entry and its fence. In Flink's
// layout an empty entry means that there is no leader.
func (o *object) changes(ctx context.Context, c scenario.Change) ([]any, error) {
	var data []byte
	switch {
	case c.Touch:
		current, err := o.tree.read(ctx, o.entryPath(c.Component))
		if err != nil {
			return nil, err
		}
		data = current.data
	case c.Entry != nil:
		data = encode(c.Entry.Address, o.names.UUID(c.Entry.Session))
	}

	entry, err := o.tree.setRequest(ctx, o.entryPath(c.Component), data)
	if err != nil || c.Sequence == 0 {
		return []any{entry}, err
	}
	if data, err = json.Marshal(fence{Sequence: c.Sequence}); err != nil {
		return nil, err
	}
	fenceRequest, err := o.tree.setRequest(ctx, o.fencePath(c.Component), data)
	return []any{entry, fenceRequest}, err
}

// Drop implements [scenario.Object].
func (o *object) Drop(ctx context.Context) error { return o.tree.removeChildren(ctx, o.base) }

// Close implements [scenario.Object].
func (o *object) Close(ctx context.Context) error {
	o.client.Close()
	return o.tree.remove(ctx, o.base)
}
