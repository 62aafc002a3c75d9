// Package znode describes the nodes of ZooKeeper and their changes.
package znode

import "time"

// OwnLatchName is the name of the persistent node with which journald publishes a leader in
// the directory of a latch. All nodes of Curator come after it, so none of them wins beside it.
const OwnLatchName = "_c_7f0c6e0e-8f6a-5b0c-9d3e-6a6f75726e61-latch-0000000000"

// Node is the state of a node.
type Node struct {
	Data         []byte
	Session      int64     // session that owns an ephemeral node; 0 for other nodes
	Created      uint64    // ID of the transaction (zxid) that created the node
	CreatedAt    time.Time // time of the creation
	ChildChanges int32     // number of creations and deletions of children
	IsUnreadable bool      // its ACL hides all of that, and its children
}

// Change is an update from the watch of a tree of nodes, relative to the
// previous update. An empty Change confirms that the receiver is up to date.
type Change struct {
	// Nodes maps the path of each changed node, relative to the root of the
	// tree, to its new state. The value is nil if the node was deleted.
	Nodes map[string]*Node

	// Complete is set if Nodes is a snapshot of the whole tree, so that a
	// node that is absent from it does not exist.
	Complete bool
}
