package zk

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	gozk "github.com/go-zookeeper/zk"

	"github.com/leadership-journal/journald/projector"
)

// Remove implements [projector.Remover].
func (t *target) Remove(ctx context.Context, doc *projector.Document) error {
	o, err := t.object(doc.Component)
	if err != nil {
		return permanentError(err)
	}
	t.mu.Lock()
	delete(t.objects, o.component)
	t.mu.Unlock()
	o.watches.Stop() // first, so that the deletion uses up the watches in the server

	s, err := t.client.session(ctx)
	if err != nil {
		return err
	}
	defer s.suspendReadBatching()()
	ops, err := o.removal(ctx, s, doc)
	if err != nil {
		return classifyReadError(err)
	}
	if len(ops) > 0 {
		if err := o.commit(ctx, s, ops...); err != nil {
			return fmt.Errorf("delete %s: %w", o.path, err)
		}
	}
	if err := o.checkRemoved(ctx, s); err != nil {
		return err
	}
	for _, name := range []string{o.path, o.claimNodePath} {
		if slices.ContainsFunc(ops, func(op any) bool { d, ok := op.(*gozk.DeleteRequest); return ok && d.Path == name }) {
			continue
		}
		if err := s.endWatchOfMissingNode(ctx, name); err != nil {
			t.client.opts.Logger.Warn("the watch of a missing znode stays until the session ends", "path", name, "error", err)
		}
	}
	return nil
}

// endWatchOfMissingNode fires that watch, since the library can't remove one. A single
// transaction creates and deletes the node with its missing ancestors, so nobody sees their ACL.
func (s *session) endWatchOfMissingNode(ctx context.Context, name string) error {
	_, err := runRequest(ctx, s, func(conn *gozk.Conn) ([]gozk.MultiResponse, error) {
		var ops []any
		for ; ; name = path.Dir(name) {
			switch exists, _, err := conn.Exists(name); {
			case err != nil, exists && ops == nil:
				return nil, err
			case exists:
				return conn.Multi(ops...)
			}
			create := &gozk.CreateRequest{Path: name, Acl: gozk.WorldACL(gozk.PermAll)}
			ops = slices.Concat([]any{create}, ops, []any{&gozk.DeleteRequest{Path: name}})
		}
	})
	return err
}

// checkRemoved returns [projector.ErrShared] if the entry, a latch's own directory or the claim has stayed.
func (o *object) checkRemoved(ctx context.Context, s *session) error {
	own := o.entryPath()
	if slices.Contains(o.ownPaths(), o.path) {
		own = o.path
	}
	for _, name := range []string{own, o.claimNodePath} {
		left, err := s.listChildren(ctx, name)
		if err != nil {
			return classifyReadError(err)
		}
		if left != nil {
			return projector.ErrShared
		}
	}
	return nil
}

// removal returns the transaction that deletes the object, or nil if it must stay.
func (o *object) removal(ctx context.Context, s *session, doc *projector.Document) ([]any, error) {
	v, err := o.latestVersion(ctx, s, true)
	if err != nil {
		return nil, err
	}
	claim, claimErr := o.readClaim(ctx, s, v, doc)
	empty, layoutErr := o.layout.encode(v.fence.Sequence, &projector.Entry{})
	isOurs := claim != nil && !isMarked(claim) && o.checkClaim(claim) == nil && doc.Admit(v.fence.Owner, v.fence.Sequence) == nil
	if err := errors.Join(claimErr, layoutErr); err != nil || !isOurs || !empty.matchesNode(v.entry, nil) {
		return nil, err
	}

	fence, fenceErr := o.fenceDeletion(ctx, s, v)
	if v.fence.Owner == "" {
		fence = append(fence, &gozk.DeleteRequest{Path: o.claimNodePath, Version: claim.version})
	}
	entry, entryErr := o.entryDeletion(ctx, s, v)
	return append(fence, entry...), errors.Join(fenceErr, entryErr)
}

// fenceDeletion returns the operations that delete the fence of v, if it is unchanged.
func (o *object) fenceDeletion(ctx context.Context, s *session, v *objectVersion) (ops []any, _ error) {
	if v.fenceNode == nil {
		return nil, nil
	}
	name := o.pathOf(v.fence)
	if v.fence.Generation != "" {
		ops = append(ops, &gozk.CheckVersionRequest{Path: name + "/" + v.fence.Generation})
	}
	return s.appendDeletion(ctx, ops, name, v.fenceNode.version)
}

// appendDeletion adds the operations that delete a node with its descendants.
func (s *session) appendDeletion(ctx context.Context, ops []any, name string, version int32) ([]any, error) {
	children, err := s.listChildren(ctx, name)
	for i := 0; err == nil && children != nil && i < len(children.names); i++ {
		ops, err = s.appendDeletion(ctx, ops, name+"/"+children.names[i], -1)
	}
	return append(ops, &gozk.DeleteRequest{Path: name, Version: version}), err
}

// ownPaths returns the path of the entry and, from there upward, those of the directories that are named after its component.
func (o *object) ownPaths() (names []string) {
	shared := path.Dir(o.entryPath())
	if prefix, _, ok := strings.Cut(o.target.spec.Path, componentPlaceholder); ok {
		shared = path.Dir(o.target.client.chroot + prefix)
	}
	for name := o.entryPath(); name != shared; name = path.Dir(name) {
		names = append(names, name)
	}
	return names
}

// entryDeletion returns the operations that delete the ownPaths. It stops at a node with
// somebody's data, child or ACL, and at one that somebody else may have created. ZooKeeper
// keeps no creator, but journald's first write creates its nodes together with the claim.
func (o *object) entryDeletion(ctx context.Context, s *session, v *objectVersion) (ops []any, _ error) {
	claim, err := s.getNode(ctx, o.claimNodePath)
	if err != nil || claim == nil {
		return nil, err
	}
	for _, name := range o.ownPaths() {
		n, err := s.getACL(ctx, name)
		if err != nil {
			return nil, err
		}
		if n == nil {
			continue
		}
		isEntry := name == o.entryPath() && v.entry != nil && uint64(n.Mzxid) == v.entry.zxid
		isForeign := uint64(n.Czxid) != claim.createdZxid || (n.DataLength > 0 && !isEntry)
		if isForeign || int(n.NumChildren) > min(len(ops), 1) || !s.isOwnACL(n.entries) {
			break
		}
		ops = append(ops, &gozk.DeleteRequest{Path: name, Version: n.Version})
	}
	return ops, nil
}
