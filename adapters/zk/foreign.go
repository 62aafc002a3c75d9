package zk

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"path"
	"slices"

	gozk "github.com/go-zookeeper/zk"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// journald's znodes are persistent, so one in the place of another election keeps that from ever having a
// leader. A participant is an ephemeral znode where a layout has its election. A push treats the path so:
//
//	participant  group     journald's latch node         the path
//	yes          external  is removed                    is marked, and refused
//	yes          managed   stays, see keepsLatchNode     is refused
//	no           external                                is refused if it is marked, until an operator adopts it
//	no           managed                                 loses its mark
//
// The mark takes the place of the path's claim and fence. So it holds for every instance and every journal.

// electionMark is the data of a marked claim. No component has this name, since it lacks a slash.
const electionMark = "another election"

func isMarked(claim *node) bool { return claim != nil && string(claim.data) == electionMark }

// findParticipants returns the ephemeral nodes of another election at the object's path.
func (o *object) findParticipants(ctx context.Context, s *session, v *objectVersion) (found []*node, err error) {
	directory := v.latchDirectory
	switch {
	case v.entry != nil && v.entry.ephemeralOwner != 0:
		return []*node{v.entry}, nil
	case v.entry == nil && o.target.spec.Layout == Flink:
		// A Flink cluster that has elected a leader but not published it has only a latch.
		directory, _, err = s.readDirectory(ctx, path.Join(path.Dir(path.Dir(o.path)), "latch"))
	}
	for _, l := range directory.latches {
		if l.node.ephemeralOwner != 0 {
			found = append(found, l.node)
		}
	}
	return found, classifyReadError(err)
}

// pushBesideParticipants gets out of the way of another election, or holds it back for a managed leader.
func (o *object) pushBesideParticipants(
	ctx context.Context, s *session, st *pathState, doc *projector.Document,
) (projector.Receipt, error) {
	refused := projector.Receipt{Revision: st.revision}
	e, hasEntry := doc.Entries[o.component]
	hasLatchNode := o.isLatch() && st.entry != nil
	if !hasEntry && !hasLatchNode && (doc.Managed || isMarked(st.claim)) {
		return refused, nil
	}
	// The sequence does not count: a journal that was restored must make way too.
	if err := errors.Join(doc.Admit(st.fence.Owner, 0), o.checkClaim(st.claim)); err != nil {
		return refused, o.nameLatchNode(st, err)
	}
	if hasLatchNode && keepsLatchNode(doc, e.Leader, st.participants) {
		return o.holdBack(ctx, s, st, doc)
	}

	if err := o.makeWay(ctx, s, st, doc); err != nil || (!hasEntry && !hasLatchNode) {
		return refused, err
	}
	if o.isLatch() || st.entry == nil {
		return refused, permanentError(errLiveElection)
	}
	return refused, permanentError(errEphemeralNode)
}

// nameLatchNode adds to the reason for which journald can't make way what an operator must delete.
func (o *object) nameLatchNode(st *pathState, reason error) error {
	if !o.isLatch() || st.entry == nil {
		return reason
	}
	return fmt.Errorf("%w; participants of another election wait behind %s", reason, o.entryPath())
}

// keepsLatchNode reports whether the participants must go on waiting, since one of them would lead beside a
// managed leader. A leader that is among them needs both locks, and would wait behind its own address for ever.
func keepsLatchNode(doc *projector.Document, leader *journal.LeaderInfo, participants []*node) bool {
	return doc.KeepsLatch && !slices.ContainsFunc(participants, func(n *node) bool { return namesLeader(string(n.data), leader) })
}

// namesLeader reports whether the id of a participant is the leader's name, its address, or the host and port in that.
func namesLeader(id string, leader *journal.LeaderInfo) bool {
	if leader == nil || id == "" {
		return false
	}
	address, err := url.Parse(leader.Address)
	return id == leader.Candidate || id == leader.Address || (err == nil && id == address.Host)
}

// holdBack keeps journald's latch node up to date, and fails all the same, so that somebody is paged.
func (o *object) holdBack(ctx context.Context, s *session, st *pathState, doc *projector.Document) (projector.Receipt, error) {
	refusal := permanentError(fmt.Errorf("the participant %.100q waits behind journald's znode, and would lead beside the elected "+
		"leader without it: if the latch is another service's, correct the target's path; otherwise stop that replica, "+
		"or if it is the leader, make its name its id in the latch", st.participants[0].data))
	if doc.Entries[o.component].Leader == nil { // a withdrawal would delete the node
		return projector.Receipt{Revision: st.revision}, refusal
	}
	receipt, err := o.publish(ctx, s, st, doc)
	switch {
	case err != nil:
		return receipt, err
	case receipt.Wrote:
		return projector.Receipt{Revision: receipt.Revision}, fmt.Errorf("%w (%w)", refusal, writtenError{})
	}
	return projector.Receipt{Revision: receipt.Revision}, refusal
}

// writtenError tells the projector that a push has had an effect in spite of its failure.
type writtenError struct{}

func (writtenError) Error() string { return "the new leader was written" }

func (writtenError) Unwrap() error { return projector.ErrUnknownOutcome }

// makeWay removes journald's latch node, and in an external group marks the path. These are two
// transactions, so that a quota or a missing right to create can't keep the node in its place.
func (o *object) makeWay(ctx context.Context, s *session, st *pathState, doc *projector.Document) error {
	removesNode, setsMark := o.isLatch() && st.entry != nil, !doc.Managed && !isMarked(st.claim)
	if (removesNode || setsMark) && doc.Recheck != nil { // no fence stops an instance that has missed a change of the policy
		if err := doc.Recheck(ctx); err != nil {
			return err
		}
	}
	if removesNode {
		if err := o.commit(ctx, s, &gozk.DeleteRequest{Path: o.entryPath(), Version: st.entry.version}); err != nil {
			return fmt.Errorf("delete %s, behind which participants of another election wait: %w", o.entryPath(), err)
		}
	}
	if !setsMark {
		return nil
	}
	ops, err := o.marking(ctx, s, st)
	if err = classifyReadError(err); err == nil {
		err = o.commit(ctx, s, ops...)
	}
	if err != nil {
		return fmt.Errorf("%w; mark the path in %s: %w", errLiveElection, o.claimNodePath, err)
	}
	return nil
}

// Leave implements [projector.Leaver].
func (t *target) Leave(ctx context.Context, doc *projector.Document) error {
	s, err := t.client.session(ctx)
	if err != nil {
		return err
	}
	defer s.suspendReadBatching()()
	if err := s.syncWithLeader(ctx); err != nil {
		return err
	}
	o := newObject(t, doc.Component)
	st, err := o.readPathState(ctx, s, doc)
	if err != nil {
		return err
	}
	if isOurs := doc.Admit(st.fence.Owner, 0) == nil && o.checkClaim(st.claim) == nil; !isOurs {
		return nil
	}
	unmarked := *doc
	unmarked.Managed = true // a path that is no target needs no mark
	return o.makeWay(ctx, s, st, &unmarked)
}

// marking returns the transaction that replaces the fence and the claim by the mark.
func (o *object) marking(ctx context.Context, s *session, st *pathState) ([]any, error) {
	u, err := o.user(ctx, s)
	if err != nil {
		return nil, err
	}
	ops, err := o.fenceDeletion(ctx, s, st.objectVersion)
	if err != nil {
		return nil, err
	}
	if st.claim != nil && st.fence.Owner == "" {
		ops = append(ops, &gozk.DeleteRequest{Path: o.claimNodePath, Version: st.claim.version})
	}
	mark := &gozk.CreateRequest{Path: o.claimNodePath, Data: []byte(electionMark), Acl: u.acl}
	return append(ops, mark), s.createParents(ctx, o.claimNodePath, u.acl)
}

// pushToMarkedPath is for a path without a participant.
func (o *object) pushToMarkedPath(ctx context.Context, s *session, st *pathState, doc *projector.Document) (projector.Receipt, error) {
	refused := projector.Receipt{Revision: st.revision}
	if _, hasEntry := doc.Entries[o.component]; !hasEntry && !doc.Lifts {
		return refused, nil
	}
	if !doc.Managed && !doc.Lifts {
		return refused, permanentError(fmt.Errorf("another election has used this path, and a znode of journald would block it: "+
			"set observe: true or another path, or run `%s` if that election is gone for good", doc.LiftCommand()))
	}
	if doc.Recheck != nil {
		if err := doc.Recheck(ctx); err != nil {
			return refused, err
		}
	}
	if err := o.commit(ctx, s, &gozk.DeleteRequest{Path: o.claimNodePath, Version: st.claim.version}); err != nil {
		return refused, fmt.Errorf("delete the mark %s: %w", o.claimNodePath, err)
	}
	st.claim = nil
	return o.publish(ctx, s, st, doc)
}

// checkNobodyJoined fails with a conflict if a latch has a node that the plan does not know, which the watch may
// have yet to see. No transaction can depend on the children of a node, so this is the last step before one.
func (o *object) checkNobodyJoined(ctx context.Context, s *session, p *writePlan) error {
	if !o.isLatch() || p.keepEntry || p.content.mustBeAbsent {
		return nil
	}
	children, err := s.listChildren(ctx, o.path)
	if err != nil || children == nil {
		return classifyReadError(err)
	}
	for _, name := range children.names {
		if !slices.ContainsFunc(p.baseVersion.latches, func(l latchNode) bool { return l.name == name }) {
			o.dropCache()
			return projector.ErrConflict
		}
	}
	return nil
}

// checkText returns an error if the entry may hold another program's data.
func (o *object) checkText(st *pathState, doc *projector.Document) error {
	isFenced := st.claim != nil && st.fence.Sequence != 0
	if st.entry == nil || isFenced || o.layout.recognizes(st.entry) {
		return nil
	}
	if err := doc.CheckText(o.component, string(st.entry.data)); err != nil {
		return permanentError(err)
	}
	return nil
}

// readPublisher notes which journal has written journald's node in an observed latch, if a claim tells that.
// Claims are below the chroot of their writer, which may be any ancestor of the latch.
func (o *object) readPublisher(ctx context.Context, s *session, v *objectVersion) error {
	if !o.target.spec.Observe || !o.isLatch() || v.entry == nil {
		return nil
	}
	for i, r := range o.path {
		if r != '/' {
			continue
		}
		claim, err := s.getNode(ctx, o.path[:i]+claimNodePath(o.path[i:]))
		if err != nil && !errors.Is(err, gozk.ErrNoAuth) {
			return err
		}
		if v.publisher = parseFence(claim).Owner; v.publisher != "" {
			break
		}
	}
	return nil
}
