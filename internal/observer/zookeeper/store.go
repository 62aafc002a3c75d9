package zookeeper

import (
	"context"
	"fmt"
	"hash/fnv"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/observer/keys"
	"github.com/leadership-journal/journald/internal/wire/znode"
)

// Client is a connection to ZooKeeper, such as the client of package zk.
type Client interface {
	Close()
	WatchTree(ctx context.Context, root string, interval time.Duration, isExcluded func(string) bool, report func(*znode.Change) error) error
}

// Store reports the nodes below a path as keys. It implements [keys.Store] and [keys.SelectiveStore].
type Store struct {
	connect    func(context.Context) (Client, error)
	root       string
	isExcluded func(name string) bool
}

// NewStore returns the store of the nodes below a path. Each call of
// [Store.Watch] has a client of its own.
func NewStore(connect func(context.Context) (Client, error), root string) *Store {
	return &Store{connect: connect, root: root, isExcluded: func(string) bool { return false }}
}

// Select implements [keys.SelectiveStore].
func (s *Store) Select(selection keys.Selection) { s.isExcluded = selection.IsExcluded }

// tree mirrors the observed nodes.
//
// After a reconnect, the observer needs to know whether it has missed a
// candidate, but ZooKeeper has no revision for a subtree. A fingerprint of the
// nodes serves as one. It covers each node's count of child changes, so even a
// candidate that came and went in the meantime alters it.
type tree struct {
	nodes       map[string]*znode.Node
	fingerprint uint64 // sum of the hashes of all nodes

	// persistent has the elections that ZooKeeper never deletes by itself, so
	// that a deletion is deliberate. It does delete an empty container, and
	// clients can't tell one from a persistent node. So the recipe decides:
	// Curator creates containers, and kazoo persistent nodes.
	persistent map[string]bool
}

// kazooMark is part of the name of a candidate's node in a lock of kazoo.
const kazooMark = "__lock__"

// Watch implements [keys.Store]. ZooKeeper keeps no history, so it always
// begins with the current nodes.
func (s *Store) Watch(ctx context.Context, _ string, report func(*keys.Report) error) error {
	client, err := s.connect(ctx)
	if err != nil {
		return err
	}
	defer client.Close()

	t := &tree{nodes: map[string]*znode.Node{}, persistent: map[string]bool{}}
	return client.WatchTree(ctx, s.root, keys.ReportInterval/2, s.isExcluded, func(c *znode.Change) error {
		return report(t.apply(c))
	})
}

// apply updates the tree, and returns the change as a report of keys.
func (t *tree) apply(c *znode.Change) *keys.Report {
	r := &keys.Report{Changed: map[string]*keys.Key{}, Complete: c.Complete}
	for name, next := range c.Nodes {
		if last := t.nodes[name]; last != nil {
			t.fingerprint -= hash(name, last)
		}

		if next == nil {
			if t.persistent[name] {
				r.Removed = append(r.Removed, name)
				delete(t.persistent, name)
			}
			delete(t.nodes, name)
			r.Changed[name] = nil
			continue
		}

		if strings.Contains(path.Base(name), kazooMark) {
			t.persistent[path.Dir(name)] = true
		}
		t.nodes[name] = next
		t.fingerprint += hash(name, next)
		r.Changed[name] = key(next)
	}

	for name := range c.Nodes {
		t.reportBlocker(path.Dir(name), r)
	}
	r.Revision = strconv.FormatUint(t.fingerprint, 16)
	return r
}

// reportBlocker gives journald's own node in a latch an owner while participants wait behind it. That
// makes it a key of their election, whereas a latch in which journald only publishes is no election.
func (t *tree) reportBlocker(latch string, r *keys.Report) {
	name := path.Join(latch, znode.OwnLatchName)
	if t.nodes[name] == nil {
		return
	}
	r.Changed[name] = key(t.nodes[name])
	for other, n := range t.nodes {
		if n.Session != 0 && path.Dir(other) == latch && strings.Contains(path.Base(other), "latch-") {
			r.Changed[name].Owner = "journald"
		}
	}
}

func key(n *znode.Node) *keys.Key {
	k := &keys.Key{Value: n.Data, Acquired: n.Created, Since: n.CreatedAt, IsUnreadable: n.IsUnreadable}
	if n.Session != 0 {
		k.Owner = fmt.Sprintf("0x%x", uint64(n.Session))
	}
	return k
}

// hash returns a hash that changes with each creation or deletion of the node or
// of its children.
func hash(name string, n *znode.Node) uint64 {
	h := fnv.New64a()
	fmt.Fprintf(h, "%s %d %d", name, n.Created, n.ChildChanges)
	return h.Sum64()
}
