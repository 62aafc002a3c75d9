package zk

import (
	"context"
	"maps"

	gozk "github.com/go-zookeeper/zk"
)

// nodeWatch caches the data of a znode, or the list of its children.
//
// A ZooKeeper watch fires only once and carries no data, so the owner of a
// nodeWatch goes through a cycle: it arms the watch, reads the node, and waits
// for fired. An event disarms the watch, which marks the cache as stale.
//
// A client gets an event before it can read the change behind it. So as long as
// several watches are all armed, their caches form a consistent snapshot.
type nodeWatch struct {
	path            string
	watchesChildren bool
	isListed        bool            // the watch of its directory tells of its creation
	fired           chan<- struct{} // signaled after a change; signals may be merged

	armed bool // no event since the last read began; guarded by Client.mu

	// The result of the last read. Only the owner's goroutine uses it.
	node            *node
	childList       *childList
	absenceRevision uint64 // for a missing node, see session.missingNodeRevision; otherwise 0
}

func (c *Client) addWatch(w *nodeWatch) {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := c.watches[w.path]
	if all == nil {
		all = map[*nodeWatch]struct{}{}
		c.watches[w.path] = all
	}
	all[w] = struct{}{}
}

func (c *Client) removeWatch(w *nodeWatch) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.watches[w.path], w)
	if len(c.watches[w.path]) == 0 {
		delete(c.watches, w.path)
	}
}

// notifyWatches disarms the watches that an event concerns, and wakes up their
// owners. It does not wait for them.
func (c *Client) notifyWatches(e gozk.Event) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for w := range c.watches[e.Path] {
		if !w.matchesEventType(e.Type) {
			continue
		}
		w.armed = false
		select {
		case w.fired <- struct{}{}:
		default:
		}
	}
}

func (w *nodeWatch) matchesEventType(t gozk.EventType) bool {
	switch t {
	case gozk.EventNodeChildrenChanged:
		return w.watchesChildren
	case gozk.EventNodeDataChanged:
		return !w.watchesChildren
	}
	return true // the event is a creation or a deletion
}

// armWatch prepares a watch for the next event, and reports whether the node
// must be read. Call it before the read: an event that arrives during the read
// is about a newer change.
func (c *Client) armWatch(w *nodeWatch) (needsRead bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	needsRead = !w.armed
	w.armed = true
	return needsRead
}

// disarmWatch marks the cache of a watch as stale after a failed read.
func (c *Client) disarmWatch(w *nodeWatch) {
	c.mu.Lock()
	defer c.mu.Unlock()
	w.armed = false
}

// read reads the node into the cache, and sets the watch on the server again.
func (w *nodeWatch) read(ctx context.Context, s *session) (err error) {
	w.node = nil
	w.childList = nil
	w.absenceRevision = 0

	if w.watchesChildren {
		w.childList, err = s.listAndWatchChildren(ctx, w.path, !w.isListed)
	} else {
		w.node, err = s.getAndWatchNode(ctx, w.path, !w.isListed)
	}
	if err == nil && w.childList == nil && w.node == nil {
		w.absenceRevision, err = s.missingNodeRevision(ctx, w.path)
	}
	return err
}

// objectWatch watches all znodes of one component: the fence with the journal
// sequence, and either the node with the leader or the directory of a Curator
// latch with a node for each participant.
type objectWatch struct {
	client         *Client
	object         *object
	fired          chan struct{}
	entry          *nodeWatch            // node with the entry; nil in the layout latch
	latchDirectory *nodeWatch            // list of the latch nodes; nil in other layouts
	latches        map[string]*nodeWatch // latch nodes by name; empty in other layouts
	claim          *nodeWatch            // nil if journald doesn't write the target
	fence          *nodeWatch            // of a fence without an owner; nil unless there may be one
}

func newObjectWatch(o *object) *objectWatch {
	w := &objectWatch{
		client:  o.target.client,
		object:  o,
		fired:   make(chan struct{}, 1),
		latches: map[string]*nodeWatch{},
	}
	if o.isLatch() {
		w.latchDirectory = w.addNodeWatch(o.path, true)
	} else {
		w.entry = w.addNodeWatch(o.path, false)
	}
	if !o.target.spec.Observe {
		w.claim = w.addNodeWatch(o.claimNodePath, false)
	}
	return w
}

func (w *objectWatch) addNodeWatch(path string, ofChildren bool) *nodeWatch {
	n := &nodeWatch{path: path, watchesChildren: ofChildren, fired: w.fired}
	w.client.addWatch(n)
	return n
}

// nodeWatches returns all watches of the object. The directory comes first,
// because it determines which latch nodes exist.
func (w *objectWatch) nodeWatches() []*nodeWatch {
	var all []*nodeWatch
	for _, n := range []*nodeWatch{w.latchDirectory, w.entry, w.claim, w.fence} {
		if n != nil {
			all = append(all, n)
		}
	}
	for _, n := range w.latches {
		all = append(all, n)
	}
	return all
}

func (w *objectWatch) close() {
	for _, n := range w.nodeWatches() {
		w.client.removeWatch(n)
	}
}

// read returns the current version of the object. It reads the nodes that have
// changed. If another one changes in the meantime, it starts again.
func (w *objectWatch) read(ctx context.Context, s *session) (*objectVersion, error) {
	for again := true; again; {
		again = false
		for _, n := range w.nodeWatches() {
			needsRead := w.client.armWatch(n)
			if !needsRead {
				continue
			}

			again = true
			if err := n.read(ctx, s); err != nil {
				w.client.disarmWatch(n)
				return nil, err
			}
			if n == w.latchDirectory {
				w.watchLatches(n.childList)
			}
		}
	}

	// The server keeps the watch of a missing node until the session ends, so the
	// place of a fence without an owner is watched only if it may be in use.
	v := w.cachedVersion()
	if w.claim != nil && w.fence == nil && v.fenceNode == nil && !isMarked(w.claim.node) && (w.claim.node != nil || v.entry != nil) {
		w.fence = w.addNodeWatch(w.object.fencePath, false)
		return w.read(ctx, s)
	}
	if w.fence != nil && v.fence.Owner != "" {
		w.client.removeWatch(w.fence)
		w.fence = nil
		return w.cachedVersion(), nil
	}
	return v, w.object.readPublisher(ctx, s, v)
}

// watchLatches makes w.latches match the children of the directory.
func (w *objectWatch) watchLatches(l *childList) {
	deleted := maps.Clone(w.latches)
	if l != nil {
		for _, name := range l.names {
			delete(deleted, name)
			if w.latches[name] == nil {
				w.latches[name] = w.addNodeWatch(w.object.path+"/"+name, false)
				w.latches[name].isListed = true
			}
			if w.latches[name].node == nil { // it may be back, and has no watch in the server
				w.client.disarmWatch(w.latches[name])
			}
		}
	}

	for name, n := range deleted {
		w.client.removeWatch(n)
		delete(w.latches, name)
	}
}

// cachedVersion assembles a snapshot of the component's znodes from the caches
// of their watches, without a request.
func (w *objectWatch) cachedVersion() *objectVersion {
	var entry, fence *node
	var directory latchDirectory
	absentSince := uint64(0)
	for _, n := range w.nodeWatches() {
		absentSince = max(absentSince, n.absenceRevision)
	}

	if w.entry != nil {
		entry = w.entry.node
	}
	if w.claim != nil && isFence(w.claim.node) {
		fence = w.claim.node
	} else if w.fence != nil {
		fence = w.fence.node
	}

	if w.latchDirectory != nil && w.latchDirectory.childList != nil {
		absentSince = max(absentSince, w.latchDirectory.childList.zxid)
		directory.childChangeCount = w.latchDirectory.childList.changeCount
		for name, n := range w.latches {
			if n.node != nil {
				directory.latches = append(directory.latches, latchNode{name: name, node: n.node})
			}
		}
	}
	return w.object.newVersion(entry, fence, directory, absentSince)
}
