// Package zk shows leaders in ZooKeeper, and observes changes of them.
//
// Each component has a znode of its own, in one of three layouts: that of
// Flink's leader retrieval, that of Curator's LeaderLatch, or JSON. A second
// znode is its fence. It carries the sequence, and is written in the same
// transaction, so that a late or repeated write can't replace a newer one.
//
// A [Client] has one connection to one server of the ensemble, with a ZooKeeper
// session that ends with it. journald creates no ephemeral nodes, so nothing is
// lost with a session. On the next one all watched nodes are read again. If the
// response to a write is lost its outcome counts as unknown, not as failed.
//
// It never writes a znode of a live election: neither the nodes of real latches
// nor those that a live Flink publishes. It marks a path where it has met such an
// election, and stays away from it; see foreign.go.
//
// The layouts are described in docs/guides/targets.md.
package zk
