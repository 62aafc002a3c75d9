package zk

import (
	"context"
	"errors"
	"fmt"
	"path"
	"time"

	gozk "github.com/go-zookeeper/zk"
)

// node is the data of a znode, with the parts of its Stat that journald uses. A
// missing znode is represented by a nil *node, not by an error.
//
// A zxid is the id of a ZooKeeper transaction. Zxids order all changes of an
// ensemble, so they serve as revisions.
type node struct {
	data           []byte
	version        int32  // number of writes since the creation
	zxid           uint64 // zxid of the last change of the data
	createdZxid    uint64
	createdAt      time.Time
	ephemeralOwner int64 // session that owns an ephemeral node; 0 for a persistent one
}

func newNode(data []byte, stat *gozk.Stat) *node {
	return &node{
		data:           data,
		version:        stat.Version,
		zxid:           uint64(stat.Mzxid),
		createdZxid:    uint64(stat.Czxid),
		createdAt:      time.UnixMilli(stat.Ctime).UTC(),
		ephemeralOwner: stat.EphemeralOwner,
	}
}

// getNode reads a node. If it doesn't exist, the result is nil.
func (s *session) getNode(ctx context.Context, path string) (*node, error) {
	n, err := runRequest(ctx, s, func(conn *gozk.Conn) (*node, error) {
		data, stat, err := conn.Get(path)
		if err != nil {
			return nil, err
		}
		return newNode(data, stat), nil
	})
	return n, wrapReadError(path, err)
}

// getAndWatchNode reads a node, and watches for its change, and if asked for its creation.
func (s *session) getAndWatchNode(ctx context.Context, path string, awaitsCreation bool) (*node, error) {
	n, err := runRequest(ctx, s, func(conn *gozk.Conn) (*node, error) {
		for {
			data, stat, _, err := conn.GetW(path)
			if err == nil {
				return newNode(data, stat), nil
			}
			if !errors.Is(err, gozk.ErrNoNode) || !awaitsCreation {
				return nil, err
			}

			// GetW sets no watch on a missing node, but ExistsW does. If the
			// node was created between the two calls, read it again.
			exists, _, _, err := conn.ExistsW(path)
			if err != nil || !exists {
				return nil, err
			}
		}
	})
	return n, wrapReadError(path, err)
}

// childList has the names of a node's children.
type childList struct {
	names       []string
	zxid        uint64 // zxid of the last creation or deletion of a child
	changeCount int32  // number of creations and deletions of children
}

func newChildList(names []string, stat *gozk.Stat) *childList {
	return &childList{names: names, zxid: uint64(stat.Pzxid), changeCount: stat.Cversion}
}

// listChildren reads the names of a node's children. If the node doesn't exist,
// the result is nil.
func (s *session) listChildren(ctx context.Context, path string) (*childList, error) {
	l, err := runRequest(ctx, s, func(conn *gozk.Conn) (*childList, error) {
		names, stat, err := conn.Children(path)
		if err != nil {
			return nil, err
		}
		return newChildList(names, stat), nil
	})
	return l, wrapReadError(path, err)
}

// listAndWatchChildren reads the names of a node's children, and watches for
// changes, and if asked for the creation of the node.
func (s *session) listAndWatchChildren(ctx context.Context, path string, awaitsCreation bool) (*childList, error) {
	l, err := runRequest(ctx, s, func(conn *gozk.Conn) (*childList, error) {
		for {
			names, stat, _, err := conn.ChildrenW(path)
			if err == nil {
				return newChildList(names, stat), nil
			}
			if !errors.Is(err, gozk.ErrNoNode) || !awaitsCreation {
				return nil, err
			}

			// The node is missing, so watch for its creation, as in
			// getAndWatchNode.
			exists, _, _, err := conn.ExistsW(path)
			if err != nil || !exists {
				return nil, err
			}
		}
	})
	return l, wrapReadError(path, err)
}

// syncWithLeader waits until the server has all changes that any client has
// seen so far. The server may still be applying the last ones when the call
// returns. If a write is based on a read that misses them, it fails with a
// conflict.
func (s *session) syncWithLeader(ctx context.Context) error {
	defer s.suspendReadBatching()()
	// The path doesn't matter: a sync is for all paths.
	_, err := runRequest(ctx, s, func(conn *gozk.Conn) (string, error) { return conn.Sync("/") })
	if err != nil {
		return fmt.Errorf("catch up with the ensemble: %w", err)
	}
	return nil
}

// missingNodeRevision returns a revision for a node that was found missing, so
// that its absence can be ordered after its last version.
//
// ZooKeeper keeps no zxid for a deleted node. The nearest existing ancestor has
// that of the last creation or deletion of a child, which is at least as new as
// the deletion.
func (s *session) missingNodeRevision(ctx context.Context, name string) (uint64, error) {
	for {
		name = path.Dir(name)
		stat, err := s.statAncestor(ctx, name)
		if stat != nil {
			return uint64(stat.Pzxid), nil
		}
		if err != nil || name == "/" {
			return 0, wrapReadError(name, err)
		}
	}
}

// statAncestor returns nil for a missing node, and an empty Stat for one that
// journald may not read, such as the root above its chroot. Since ZOOKEEPER-2590
// (3.8.4 and 3.9.2) the server refuses the question, but only if the node exists.
func (s *session) statAncestor(ctx context.Context, name string) (*gozk.Stat, error) {
	return runRequest(ctx, s, func(conn *gozk.Conn) (*gozk.Stat, error) {
		exists, stat, err := conn.Exists(name)
		if errors.Is(err, gozk.ErrNoAuth) {
			return &gozk.Stat{}, nil
		}
		if err != nil || !exists {
			return nil, err
		}
		return stat, nil
	})
}

// createParents creates the missing ancestors of a node. They are persistent
// rather than containers: the server deletes an empty container, and the
// sequence numbers of its children would then start at 0 again.
func (s *session) createParents(ctx context.Context, name string, acl []gozk.ACL) error {
	parent := path.Dir(name)
	stat, err := s.statAncestor(ctx, parent)
	if err != nil || stat != nil || parent == "/" {
		return wrapReadError(parent, err)
	}

	if err := s.createParents(ctx, parent, acl); err != nil {
		return err
	}
	_, err = runRequest(ctx, s, func(conn *gozk.Conn) (string, error) {
		return conn.Create(parent, nil, gozk.FlagPersistent, acl)
	})
	if err != nil && !errors.Is(err, gozk.ErrNodeExists) {
		return fmt.Errorf("make %s: %w", parent, err)
	}
	return nil
}

// transact executes the operations atomically, and returns the Stat from the
// last one, which must be a SetDataRequest.
func (s *session) transact(ctx context.Context, operations []any) (*gozk.Stat, error) {
	return runRequest(ctx, s, func(conn *gozk.Conn) (*gozk.Stat, error) {
		results, err := conn.Multi(operations...)
		if err != nil {
			return nil, err
		}
		if len(results) != len(operations) || results[len(results)-1].Stat == nil {
			return nil, errors.New("the server did not answer for every change of a transaction")
		}
		return results[len(results)-1].Stat, nil
	})
}
