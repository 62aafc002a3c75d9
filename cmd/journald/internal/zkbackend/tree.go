package zkbackend

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	gozk "github.com/go-zookeeper/zk"
)

// ErrUnreachable reports that no server could be reached, or that the
// connection was lost.
var ErrUnreachable = errors.New("ZooKeeper can't be reached")

// anyVersion makes a write or a deletion unconditional.
const anyVersion = -1

// directClient gives a test scenario direct access to znodes, bypassing the
// adapter under test and the faults injected into it.
//
// The client library does not support contexts. The methods check ctx before
// they start, but a request in flight ends only with its response or with the
// loss of the connection, which can take some seconds.
type directClient struct {
	conn          *gozk.Conn
	sessionEvents <-chan gozk.Event
}

// dial connects, and waits for the first answer of a server.
func dial(servers []string) (*directClient, error) {
	conn, events, err := gozk.Connect(servers, sessionTimeout, gozk.WithLogInfo(false),
		gozk.WithLogger(silentLogger{}))
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	t := &directClient{conn: conn, sessionEvents: events}
	if _, _, err := conn.Exists("/"); err != nil {
		t.close()
		return nil, wrapError("connect to", strings.Join(servers, ","), err)
	}
	return t, nil
}

// silentLogger drops the log messages of the library, since it returns all errors.
type silentLogger struct{}

// Printf implements [gozk.Logger].
func (silentLogger) Printf(string, ...any) {}

// close closes the connection and waits for the end of the library's
// goroutines.
func (t *directClient) close() {
	t.conn.Close()
	for range t.sessionEvents {
	}
}

// wrapError wraps an error with the failed action, and with [ErrUnreachable] if
// the connection was lost.
func wrapError(action, object string, err error) error {
	lostErrors := []error{
		gozk.ErrNoServer, gozk.ErrConnectionClosed, gozk.ErrClosing, gozk.ErrSessionExpired,
	}
	for _, lostErr := range lostErrors {
		if errors.Is(err, lostErr) {
			return fmt.Errorf("%s %s: %w: %w", action, object, ErrUnreachable, err)
		}
	}
	return fmt.Errorf("%s %s: %w", action, object, err)
}

// node is the state of a znode.
type node struct {
	exists bool
	data   []byte
	// revision is the zxid of the last change. For a missing node it is one
	// that is not older than its deletion.
	revision uint64
}

// read returns the current state of a znode. A missing znode is not an error.
func (t *directClient) read(ctx context.Context, name string) (node, error) {
	if ctx.Err() != nil {
		return node{}, context.Cause(ctx)
	}

	// The adapter may have written through another server of the ensemble. Sync
	// makes this one catch up first.
	if _, err := t.conn.Sync(name); err != nil {
		return node{}, wrapError("read", name, err)
	}

	data, stat, err := t.conn.Get(name)
	if errors.Is(err, gozk.ErrNoNode) {
		return t.missingNodeState(name)
	}
	if err != nil {
		return node{}, wrapError("read", name, err)
	}
	return node{exists: true, data: data, revision: uint64(stat.Mzxid)}, nil
}

// missingNodeState returns the state of a znode that does not exist. Such a
// node has no zxid, so the last change to the children of its nearest existing
// ancestor (pzxid) serves as its revision.
func (t *directClient) missingNodeState(name string) (node, error) {
	for {
		name = path.Dir(name)
		exists, stat, err := t.conn.Exists(name)
		if err != nil {
			return node{}, wrapError("read", name, err)
		}
		if exists {
			return node{revision: uint64(stat.Pzxid)}, nil
		}
	}
}

// newUpsertRequest returns a request for [directClient.write] that sets the
// data of a znode, or creates the znode. Missing parents are created right
// away.
func (t *directClient) newUpsertRequest(ctx context.Context, name string, data []byte) (any, error) {
	current, err := t.read(ctx, name)
	if err != nil || current.exists {
		return &gozk.SetDataRequest{Path: name, Data: data, Version: anyVersion}, err
	}
	create := &gozk.CreateRequest{Path: name, Data: data, Acl: gozk.WorldACL(gozk.PermAll)}
	return create, t.makeNode(ctx, path.Dir(name))
}

// write applies all changes or none.
func (t *directClient) write(ctx context.Context, changes []any) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if _, err := t.conn.Multi(changes...); err != nil {
		return wrapError("write", fmt.Sprintf("%d nodes", len(changes)), err)
	}
	return nil
}

// makeNode creates a node and its missing parents.
func (t *directClient) makeNode(ctx context.Context, name string) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}

	exists, _, err := t.conn.Exists(name)
	if err != nil {
		return wrapError("read", name, err)
	}
	if exists {
		return nil
	}

	if err := t.makeNode(ctx, path.Dir(name)); err != nil {
		return err
	}

	_, err = t.conn.Create(name, nil, gozk.FlagPersistent, gozk.WorldACL(gozk.PermAll))
	if err != nil && !errors.Is(err, gozk.ErrNodeExists) {
		return wrapError("make", name, err)
	}
	return nil
}

// removeChildren deletes all nodes below a node.
func (t *directClient) removeChildren(ctx context.Context, name string) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}

	children, _, err := t.conn.Children(name)
	if err != nil && !errors.Is(err, gozk.ErrNoNode) {
		return wrapError("list", name, err)
	}

	for _, child := range children {
		if err := t.remove(ctx, name+"/"+child); err != nil {
			return err
		}
	}
	return nil
}

// remove deletes a node and all nodes below it.
func (t *directClient) remove(ctx context.Context, name string) error {
	if err := t.removeChildren(ctx, name); err != nil {
		return err
	}
	if err := t.conn.Delete(name, anyVersion); err != nil && !errors.Is(err, gozk.ErrNoNode) {
		return wrapError("delete", name, err)
	}
	return nil
}

// splitChroot separates the chroot from the last server.
func splitChroot(servers []string) (hosts []string, root string) {
	hosts = slices.Clone(servers)
	last := len(hosts) - 1
	hosts[last], root, _ = strings.Cut(hosts[last], "/")
	if root != "" {
		root = "/" + root
	}
	return hosts, root
}
