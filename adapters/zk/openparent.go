package zk

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"sync"

	gozk "github.com/go-zookeeper/zk"
)

// parentCheck warns if anybody can delete the znodes of a target despite their
// ACL.
//
// In ZooKeeper, the right to delete a znode comes from the ACL of its parent.
// The parents that journald creates are protected, but one that already existed
// may be open to everybody.
//
// Each parent is checked once, and each target warns at most once. The zero
// value is ready for use.
type parentCheck struct {
	mu      sync.Mutex
	checked map[string]bool // by path
	warned  bool
}

// begin marks a parent as checked, and reports whether the caller must check
// it.
func (p *parentCheck) begin(parent string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.warned || p.checked[parent] {
		return false
	}
	if p.checked == nil {
		p.checked = map[string]bool{}
	}
	p.checked[parent] = true
	return true
}

// forget undoes begin after a failed check, so that the check is repeated.
func (p *parentCheck) forget(parent string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.checked, parent)
}

// beginWarning reports whether this is the first open parent.
func (p *parentCheck) beginWarning() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	first := !p.warned
	p.warned = true
	return first
}

// checkParent logs a warning if everybody can delete the znode with the leader
// of o. It applies only if journald writes that znode and protects it by a
// digest.
func (o *object) checkParent(ctx context.Context, s *session) error {
	client := o.target.client
	if client.opts.Digest == "" || o.target.spec.Observe {
		return nil
	}

	parents := &o.target.parents
	parent := path.Dir(o.entryPath())
	needsCheck := parents.begin(parent)
	if !needsCheck {
		return nil
	}

	open, err := s.allowsAnonymousDelete(ctx, parent)
	if err != nil {
		parents.forget(parent)
		return err
	}
	if open && parents.beginWarning() {
		client.opts.Logger.Warn(
			"everybody can delete znodes of a target, because their parent allows it: change its ACL",
			"group", o.target.group, "target", o.target.spec.Name, "parent", parent)
	}
	return nil
}

// allowsAnonymousDelete reports whether clients without authentication can
// delete the children of a node. It returns false if the node is missing, or if
// journald may not read its ACL.
func (s *session) allowsAnonymousDelete(ctx context.Context, parent string) (bool, error) {
	acl, err := call(ctx, s, func(conn *gozk.Conn) ([]gozk.ACL, error) {
		acl, _, err := conn.GetACL(parent)
		return acl, err
	})
	if errors.Is(err, gozk.ErrNoNode) || errors.Is(err, gozk.ErrNoAuth) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("read the ACL of %s: %w", parent, err)
	}

	return slices.ContainsFunc(acl, func(a gozk.ACL) bool {
		return a.Scheme == "world" && a.Perms&gozk.PermDelete != 0
	}), nil
}
