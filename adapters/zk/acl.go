package zk

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"

	gozk "github.com/go-zookeeper/zk"
)

// nodeACL is the ACL of a znode, with its Stat.
type nodeACL struct {
	entries []gozk.ACL
	*gozk.Stat
}

// getACL returns nil for a node that is missing, or that journald may not read.
func (s *session) getACL(ctx context.Context, name string) (*nodeACL, error) {
	acl, err := runRequest(ctx, s, func(conn *gozk.Conn) (*nodeACL, error) {
		entries, stat, err := conn.GetACL(name)
		return &nodeACL{entries, stat}, err
	})
	if errors.Is(err, gozk.ErrNoNode) || errors.Is(err, gozk.ErrNoAuth) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the ACL of %s: %w", name, err)
	}
	return acl, nil
}

// checkRights returns the error with which ZooKeeper would refuse the next leader.
func (o *object) checkRights(ctx context.Context, s *session, v *objectVersion) error {
	if v.fenceNode == nil {
		return nil
	}
	u, _ := o.user(ctx, s) // only a shortcut
	for _, name := range []string{o.entryPath(), o.pathOf(v.fence)} {
		acl, err := s.getACL(ctx, name)
		if err != nil {
			return err
		}
		if acl == nil || (u != nil && slices.Contains(acl.entries, u.acl[0])) {
			continue
		}
		// Only the server can judge another ACL.
		_, err = runRequest(ctx, s, func(conn *gozk.Conn) (*gozk.Stat, error) { return conn.Set(name, nil, noVersion) })
		if err != nil && !matchesAnyError(err, conflictErrors()) {
			return fmt.Errorf("the next leader can't be written to %s, whose ACL must allow zookeeper.credentials: %w", name, err)
		}
	}
	return nil
}

// renewACLs gives a new password the rights of the former ones on the object's nodes
// and their ancestors. ZooKeeper takes it for another user, and a restart forgets the others.
func (o *object) renewACLs(ctx context.Context, s *session) {
	if len(s.formerDigests) == 0 || o.target.spec.Observe {
		return
	}
	defer s.suspendReadBatching()()
	for _, name := range []string{o.entryPath(), o.claimNodePath, o.fencePath} {
		for ; name != "/"; name = path.Dir(name) {
			if err := o.renewACL(ctx, s, name); err != nil && ctx.Err() == nil {
				o.target.client.opts.Logger.Warn("failed to add the new password to the ACL of a znode", "path", name, "error", err)
			}
		}
	}
}

// renewACL replaces an ACL that journald has set. In another one the former password
// stays, because other clients may use it.
func (o *object) renewACL(ctx context.Context, s *session, name string) error {
	acl, err := s.getACL(ctx, name)
	if acl == nil {
		return err
	}
	u, err := o.user(ctx, s)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(acl.entries, func(a gozk.ACL) bool { return slices.Contains(u.formerIDs, a.ID) })
	if i < 0 || slices.ContainsFunc(acl.entries, func(a gozk.ACL) bool { return a.ID == u.acl[0].ID }) {
		return nil
	}
	renewed := slices.Clone(acl.entries)
	if renewed[i].ID = u.acl[0].ID; !slices.Equal(renewed, u.acl) {
		renewed = append(renewed, acl.entries[i])
	}
	_, err = runRequest(ctx, s, func(conn *gozk.Conn) (*gozk.Stat, error) { return conn.SetACL(name, renewed, acl.Aversion) })
	if matchesAnyError(err, conflictErrors()) { // objects share their ancestors
		return o.renewACL(ctx, s, name)
	}
	return err
}
