package zk

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"
	"time"

	gozk "github.com/go-zookeeper/zk"

	"github.com/leadership-journal/journald/internal/wire/znode"
)

// WatchTree reports all nodes below root, and then their changes. Changes of a
// node in quick succession may be merged. Nodes that the client may not read
// are reported as such, and tried again. A node for whose relative path isExcluded
// returns true is neither read nor watched, and nor are those below it.
//
// So that the caller can tell a quiet tree from a dead connection, report is
// also called once in each interval, after a round trip to the server.
//
// WatchTree returns when ctx ends, the connection is lost or report fails.
func (c *Client) WatchTree(
	ctx context.Context, root string, interval time.Duration, isExcluded func(name string) bool, report func(*znode.Change) error,
) error {
	s, err := c.waitForSyncedSession(ctx)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer context.AfterFunc(s.ctx, func() { cancel(context.Cause(s.ctx)) })()

	w := &treeWatch{
		client:  c,
		session: s,
		root:    path.Join("/", c.chroot, root),
		fired:   make(chan struct{}, 1),
		nodes:   map[string]*treeNode{},

		isExcluded: isExcluded,
	}
	defer w.close()
	w.addNode(w.root)

	confirm := time.NewTicker(interval)
	defer confirm.Stop()
	for complete := true; ; complete = false {
		nodes, err := w.readChangedNodes(ctx)
		if err != nil {
			return err
		}
		if err := report(&znode.Change{Nodes: nodes, Complete: complete}); err != nil {
			return err
		}

		select {
		case <-w.fired:
		case <-confirm.C:
			if err := w.syncWithLeader(ctx, interval); err != nil {
				return err
			}
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// treeWatch watches a subtree with two one-shot watches for each node, one for
// its data and one for its children. It follows the lists of children to find
// new nodes. It belongs to a single goroutine.
type treeWatch struct {
	client  *Client
	session *session
	root    string
	fired   chan struct{}        // signaled when any of the watches fires
	nodes   map[string]*treeNode // by path

	isExcluded func(name string) bool
}

type treeNode struct {
	data      *nodeWatch
	children  *nodeWatch // nil for an ephemeral node, which has no children
	refusedAt time.Time  // of the last read, if that was not allowed
}

// syncWithLeader makes a round trip to the ensemble's leader. The server sends
// pending events before the response, so afterwards the watches are up to date.
func (w *treeWatch) syncWithLeader(ctx context.Context, interval time.Duration) error {
	timeout := 5*interval + w.client.opts.SessionTimeout
	ctx, cancel := context.WithTimeoutCause(ctx, timeout,
		fmt.Errorf("ZooKeeper did not respond within %s", timeout))
	defer cancel()
	return w.session.syncWithLeader(ctx)
}

// addNode awaits the creation of the root alone. The server keeps the watch of a missing
// node until the session ends, and most names of deleted nodes never return.
func (w *treeWatch) addNode(name string) {
	isListed := name != w.root
	n := &treeNode{
		data:     &nodeWatch{path: name, isListed: isListed, fired: w.fired},
		children: &nodeWatch{path: name, isListed: isListed, watchesChildren: true, fired: w.fired},
	}
	w.client.addWatch(n.data)
	w.client.addWatch(n.children)
	w.nodes[name] = n
}

func (w *treeWatch) removeNode(name string) {
	n := w.nodes[name]
	w.client.removeWatch(n.data)
	if n.children != nil {
		w.client.removeWatch(n.children)
	}
	delete(w.nodes, name)
}

func (w *treeWatch) close() {
	for name := range w.nodes {
		w.removeNode(name)
	}
}

// readChangedNodes reads the changed nodes, and repeats until a pass finds no
// more. It returns their states by relative path, with nil for a deleted node.
func (w *treeWatch) readChangedNodes(ctx context.Context) (map[string]*znode.Node, error) {
	defer w.session.suspendReadBatching()()
	changed := map[string]*znode.Node{}
	for again := true; again; {
		again = false

		// collectNodeChange may add nodes to the map during the loop. If this
		// pass skips them, the next one reads them.
		for name, n := range w.nodes {
			wasStale, err := w.readNode(ctx, n)
			if err != nil {
				return nil, err
			}
			if !wasStale {
				continue
			}
			again = true
			w.collectNodeChange(name, n, changed)
		}
	}
	return changed, nil
}

// retryRefusedAfter is needed because a change of an ACL fires no watch.
const retryRefusedAfter = 5 * time.Second

// readNode rereads the data and the children of a node if their watches have
// fired, and reports whether either had.
func (w *treeWatch) readNode(ctx context.Context, n *treeNode) (wasStale bool, err error) {
	wasRefused := !n.refusedAt.IsZero()
	if wasRefused && time.Since(n.refusedAt) < retryRefusedAfter {
		return false, nil
	}
	n.refusedAt = time.Time{}
	for _, watch := range []*nodeWatch{n.data, n.children} {
		if watch == nil || !w.client.armWatch(watch) {
			continue
		}
		wasStale = true
		err := watch.read(ctx, w.session)
		if err == nil {
			continue
		}
		w.client.disarmWatch(watch)
		if !errors.Is(err, gozk.ErrNoAuth) {
			return false, err
		}
		if n.refusedAt = time.Now(); !wasRefused {
			w.client.opts.Logger.Warn("a znode is not observed, because journald may not read it", "path", watch.path)
		}
		return !wasRefused, nil
	}
	if n.data.node != nil && n.children != nil && n.children.childList == nil {
		w.client.disarmWatch(n.children) // the node was missing for a moment, so the server has no watch
	}
	return wasStale, nil
}

// collectNodeChange stores the state of a znode in the map changed, and watches
// its children.
func (w *treeWatch) collectNodeChange(name string, n *treeNode, changed map[string]*znode.Node) {
	relativePath := w.relativePath(name)
	if !n.refusedAt.IsZero() {
		changed[relativePath] = &znode.Node{IsUnreadable: true}
		return
	}
	if n.data.node == nil {
		if name != w.root { // the root may be created again
			w.removeNode(name)
		}
		changed[relativePath] = nil
		return
	}

	next := &znode.Node{
		Data:      n.data.node.data,
		Created:   n.data.node.createdZxid,
		CreatedAt: n.data.node.createdAt,
		Session:   n.data.node.ephemeralOwner,
	}
	if next.Session != 0 && n.children != nil { // an ephemeral node can't have children
		w.client.removeWatch(n.children)
		n.children = nil
	}

	if n.children != nil && n.children.childList != nil {
		next.ChildChanges = n.children.childList.changeCount
		for _, child := range n.children.childList.names {
			child = path.Join(name, child)
			if w.nodes[child] == nil && child != "/zookeeper" && !w.isExcluded(w.relativePath(child)) {
				w.addNode(child)
			}
		}
	}
	changed[relativePath] = next
}

func (w *treeWatch) relativePath(name string) string {
	return strings.TrimPrefix(strings.TrimPrefix(name, w.root), "/")
}
