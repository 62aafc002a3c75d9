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
	"github.com/leadership-journal/journald/internal/scenario"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

const (
	sessionTimeout   = 10 * time.Second
	leaderDir        = "/leader"
	entryPathPattern = leaderDir + "/{component}/connection_info"
	fenceDir         = "/leadership-journal"
)

// Backend creates a znode with the layout flink for each component, in a new
// directory for each target, so that scenarios don't share nodes.
type Backend struct {
	servers      []string // without a chroot
	chroot       string   // the chroot, or empty
	directClient *directClient
	logger       *slog.Logger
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
	return &Backend{servers: hosts, chroot: root, directClient: tree, logger: logger}, nil
}

// Close closes the connection.
func (b *Backend) Close() { b.directClient.close() }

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
	return zk.Validate("scenario", asZooKeeperTarget(spec))
}

// asZooKeeperTarget returns a target with the kind, layout and path of this
// backend.
func asZooKeeperTarget(spec journal.Target) journal.Target {
	spec.Kind = zk.Kind
	spec.Layout = zk.Flink
	spec.Path = entryPathPattern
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

	base := b.chroot + "/journald-scenario-" + id.String()
	servers := slices.Clone(b.servers)
	servers[len(servers)-1] += base // a path after the last server is the chroot
	client, err := zk.NewClient(context.WithoutCancel(ctx), zk.Options{
		Servers:        servers,
		SessionTimeout: sessionTimeout,
		Logger:         b.logger,
		Wrap:           injectWriteFault,
	})
	if err != nil {
		return nil, err
	}

	if err := b.directClient.makeNode(ctx, base); err != nil {
		client.Close()
		return nil, err
	}
	return &targetSubtree{
		directClient:   b.directClient,
		adapterClient:  client,
		rootPath:       base,
		group:          group,
		spec:           asZooKeeperTarget(spec),
		sessionsByUUID: sessions.Names{},
	}, nil
}

// targetSubtree is the subtree of one target. Each component has two znodes
// there: the entry with its leader, and the fence, a journal sequence that
// keeps older writes out.
//
//	BASE/leader/COMPONENT/connection_info           entry
//	BASE/leadership-journal/GROUP/TARGET/COMPONENT  fence
type targetSubtree struct {
	directClient   *directClient
	adapterClient  *zk.Client // its chroot is rootPath
	rootPath       string
	group          string
	spec           journal.Target
	sessionsByUUID sessions.Names
}

func (o *targetSubtree) entryPath(component string) string {
	id := component
	switch component { // Flink's names in ZooKeeper
	case "resourcemanager":
		id = "resource_manager"
	case "restserver":
		id = "rest_server"
	}
	return o.rootPath + leaderDir + "/" + id + "/connection_info"
}

func (o *targetSubtree) fencePath(component string) string {
	return o.rootPath + fenceDir + "/" + o.group + "/" + o.spec.Name + "/" + component
}

// fence is the part of a fence that scenarios use.
type fence struct {
	Sequence uint64 `json:"sequence"`
}

// Target implements [scenario.Object]. It returns the production adapter, with
// faults injected into its writes.
func (o *targetSubtree) Target() (projector.Target, error) {
	target, err := o.adapterClient.Connect(o.group, o.spec)
	if err != nil {
		return nil, err
	}
	return o.sessionsByUUID.Target(target), nil
}

// Show implements [scenario.Object]. It reads the published state from the
// target's znodes.
func (o *targetSubtree) Show(ctx context.Context, component string) (scenario.State, error) {
	state := scenario.State{Entries: map[string]*journal.LeaderInfo{}}
	entry, err := o.directClient.read(ctx, o.entryPath(component))
	if err != nil {
		return state, err
	}

	fenceNode, err := o.directClient.read(ctx, o.fencePath(component))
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

	address, session, err := decodeFlinkLeader(entry.data)
	if err != nil {
		return state, fmt.Errorf("read the entry of %s: %w", component, err)
	}
	state.Entries[component] = &journal.LeaderInfo{Session: o.sessionsByUUID[session], Address: address}
	return state, nil
}

// Write implements [scenario.Object]. It changes the target's znodes as a
// writer other than journald would.
func (o *targetSubtree) Write(ctx context.Context, c scenario.Change) error {
	changes, err := o.writeRequests(ctx, c)
	if err == nil {
		err = o.directClient.write(ctx, changes)
	}
	if err != nil {
		return fmt.Errorf("change the entry of %s: %w", c.Component, err)
	}
	return nil
}

// writeRequests returns the requests that change an entry and its fence. In
// Flink's layout an empty entry means that there is no leader.
func (o *targetSubtree) writeRequests(ctx context.Context, c scenario.Change) ([]any, error) {
	var data []byte
	switch {
	case c.Touch:
		current, err := o.directClient.read(ctx, o.entryPath(c.Component))
		if err != nil {
			return nil, err
		}
		data = current.data
	case c.Entry != nil:
		data = encodeFlinkLeader(c.Entry.Address, o.sessionsByUUID.UUID(c.Entry.Session))
	}

	entry, err := o.directClient.newUpsertRequest(ctx, o.entryPath(c.Component), data)
	if err != nil || c.Sequence == 0 {
		return []any{entry}, err
	}
	if data, err = json.Marshal(fence{Sequence: c.Sequence}); err != nil {
		return nil, err
	}
	fenceRequest, err := o.directClient.newUpsertRequest(ctx, o.fencePath(c.Component), data)
	return []any{entry, fenceRequest}, err
}

// Drop implements [scenario.Object]. It deletes the target's znodes.
func (o *targetSubtree) Drop(ctx context.Context) error {
	return o.directClient.removeChildren(ctx, o.rootPath)
}

// Close implements [scenario.Object].
func (o *targetSubtree) Close(ctx context.Context) error {
	o.adapterClient.Close()
	return o.directClient.remove(ctx, o.rootPath)
}
