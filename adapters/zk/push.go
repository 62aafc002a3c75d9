package zk

import (
	"context"
	"errors"
	"fmt"
	"path"

	gozk "github.com/go-zookeeper/zk"
	"github.com/google/uuid"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// Reasons not to write an object. Push records in journals contain these texts,
// so they must not change.
var (
	errElection  = errors.New("a live election is under way there, which only may be observed: have observe: true, or another path")
	errEphemeral = errors.New("the node belongs to the session of a process that lives: have observe: true, or another path")
	errHidden    = errors.New("another node in the directory comes before ours, so that readers don't see it")
	errClaimed   = errors.New("another component is shown there: have another path, or remove the claim if it is not any more")
)

// push publishes the leader in doc, unless ZooKeeper already has it. One
// transaction covers up to four znodes:
//
//   - The entry holds the leader, in the format that readers expect.
//   - The fence holds the journal sequence. A lower one is never written, so a
//     stale instance of journald can't bring back an old leader.
//   - The generation, a child of the fence, proves that the fence was not
//     deleted and created again.
//   - The claim reserves the entry's path for this component.
//
// The transaction is conditional on the versions that were compared. After a
// conflict the caller retries.
func (o *object) push(ctx context.Context, doc *projector.Document) (projector.Receipt, error) {
	s, err := o.target.client.session(ctx)
	if err != nil {
		return projector.Receipt{}, classifyRead(err)
	}
	defer s.readImmediately()()

	base, err := o.latest(ctx, s, doc.Fresh)
	if err != nil {
		return projector.Receipt{}, classifyRead(err)
	}
	if base.entry != nil {
		// Once journald has withdrawn a leader, others are free to use the
		// node.
		doc = doc.WithoutSettled(base.fence.Sequence)
	}
	unchanged := projector.Receipt{Revision: base.revision}
	e, ok := doc.Entries[o.component]
	if !ok {
		return unchanged, nil
	}

	content, err := o.layout.encode(doc.Sequence, &e)
	if err != nil {
		return projector.Receipt{
			Revision: base.revision,
			Rejected: map[string]error{o.component: err},
		}, nil
	}
	if base.fence.Sequence > doc.Sequence {
		return unchanged, fmt.Errorf("%w: %d, not %d",
			projector.ErrSuperseded, base.fence.Sequence, doc.Sequence)
	}

	p := o.newPlan(base, doc, &e, content)
	if !p.needsWrite {
		return unchanged, nil
	}
	if err := o.checkWritable(ctx, s, base); err != nil {
		return projector.Receipt{}, err
	}
	if p.hasClaim, err = o.checkClaim(ctx, s, base); err != nil {
		return projector.Receipt{}, err
	}

	written, err := o.write(ctx, s, p)
	if err != nil {
		return projector.Receipt{}, err
	}
	return projector.Receipt{Revision: written.revision, Wrote: true, Changed: p.changed}, nil
}

// plan describes the changes that make an object show a document.
type plan struct {
	base       *version
	content    nodeContent
	keepEntry  bool // the entry is right already, and only the fence is written
	fence      *fence
	changed    []string // name of the component, if readers will see another leader
	needsWrite bool
	hasClaim   bool // the component has already claimed the path
}

// createsEntry reports whether the node with the leader must be created.
func (p *plan) createsEntry() bool { return p.base.entry == nil && !p.keepEntry }

func (o *object) newPlan(
	base *version, doc *projector.Document, e *projector.Entry, c nodeContent,
) *plan {
	p := &plan{
		base:      base,
		content:   c,
		keepEntry: c.matches(base.entry, e.Leader),
		fence: &fence{
			Sequence:   doc.Sequence,
			Projector:  doc.Projector,
			Generation: base.fence.Generation,
		},
	}
	if o.isLatch() {
		p.fence.Leader = e.Leader
	}

	var current *journal.LeaderInfo
	if base.entry != nil {
		current = o.layout.decode(base.entry, base.fence)
	}
	if !o.isSameForReaders(current, e.Leader) {
		p.changed = []string{o.component}
	} else if o.target.spec.Layout == Flink && e.Leader != nil {
		// The bytes may differ although the leader is the same, because
		// versions of Java split the record into blocks differently.
		p.keepEntry = true
	}

	fenceDiffers := base.fenceNode == nil || base.fence.Sequence != doc.Sequence
	p.needsWrite = !p.keepEntry || len(p.changed) > 0 || fenceDiffers
	return p
}

// isSameForReaders compares two leaders, but only the fields that the layout
// can store.
func (o *object) isSameForReaders(current, leader *journal.LeaderInfo) bool {
	if current == nil || leader == nil || o.target.spec.Layout != Flink {
		return current.Equal(leader)
	}
	return current.Session == leader.Session && current.Address == leader.Address
}

// checkWritable returns an error if another system uses the object for its
// election.
func (o *object) checkWritable(ctx context.Context, s *session, base *version) error {
	if base.entry != nil && base.entry.owner != 0 {
		return permanent(errEphemeral)
	}

	switch o.target.spec.Layout {
	case Latch:
		return checkLatchDirectory(base)
	case Flink:
		if base.entry != nil {
			return nil
		}
		// A Flink cluster that has elected a leader but not published
		// it has only a latch.
		latches, err := s.list(ctx, path.Join(path.Dir(path.Dir(o.path)), "latch"))
		if err != nil {
			return classifyRead(err)
		}
		if latches != nil && len(latches.names) > 0 {
			return permanent(errElection)
		}
	}
	return nil
}

// checkLatchDirectory returns an error if other participants use the latch for
// their election. If one joins later, there is no harm: it waits behind
// journald's node.
func checkLatchDirectory(base *version) error {
	switch {
	case len(base.latches) == 0 || base.latches[0].name == ownLatchName:
		return nil
	case base.entry == nil:
		return permanent(errElection)
	}
	return permanent(fmt.Errorf("%w: %s", errHidden, base.latches[0].name))
}

func permanent(err error) error { return fmt.Errorf("%w: %w", projector.ErrPermanent, err) }

// checkClaim reports whether this component has claimed the path of its entry.
// If another component has, it returns an error, because the two would
// overwrite each other for ever.
//
// The first write to a path creates the claim, which is never deleted.
func (o *object) checkClaim(
	ctx context.Context, s *session, base *version,
) (hasClaim bool, err error) {
	if base.fenceNode != nil {
		return true, nil // the claim was settled when the fence was created
	}
	claim, err := s.get(ctx, o.claimPath)
	switch {
	case err != nil:
		return false, classifyRead(err)
	case claim != nil && string(claim.data) != o.claimant():
		return false, fmt.Errorf("%w: %w (%s says %q)",
			projector.ErrPermanent, errClaimed, o.claimPath, claim.data)
	}
	return claim != nil, nil
}

// write carries out a plan, if the object has not changed since the plan was
// made.
func (o *object) write(ctx context.Context, s *session, p *plan) (*version, error) {
	if p.createsEntry() || p.base.fenceNode == nil {
		if err := o.createParents(ctx, s, p); err != nil {
			return nil, classifyRead(err)
		}
	}

	if p.fence.Generation == "" {
		p.fence.Generation = uuid.NewString()
	}
	fenceData, err := p.fence.encode()
	if err != nil {
		return nil, err
	}

	// Announce the write first, because the watch may see it before the
	// response arrives.
	o.beginWrite(p.base, o.versionAfter(p, fenceData, &gozk.Stat{}))
	var stat *gozk.Stat
	err = o.target.client.opts.Wrap(ctx, func(ctx context.Context) error {
		var err error
		stat, err = s.transact(ctx, o.operations(p, fenceData))
		return err
	})
	if err != nil {
		o.endWrite(p.base, nil)
		return nil, classifyWrite(nameRefusal(err)) // Wrap may return the library's errors
	}

	written := o.versionAfter(p, fenceData, stat)
	o.endWrite(p.base, written)
	return written, nil
}

func (o *object) createParents(ctx context.Context, s *session, p *plan) error {
	acl := o.target.client.acl
	if p.createsEntry() {
		if err := s.createParents(ctx, o.entryPath(), acl); err != nil {
			return err
		}
	}
	if p.base.fenceNode != nil {
		return nil
	}
	if err := s.createParents(ctx, o.claimPath, acl); err != nil {
		return err
	}
	return s.createParents(ctx, o.fencePath, acl)
}

// entryPath returns the path of the node that contains the entry.
func (o *object) entryPath() string {
	if o.isLatch() {
		return o.path + "/" + ownLatchName
	}
	return o.path
}

// operations returns the operations of a plan, for one transaction.
//
// The last one always sets the data of the fence node, even if another one has
// just created that node. The response to it has the zxid of the write, by
// which the watch recognizes the write later.
func (o *object) operations(p *plan, fenceData []byte) []any {
	var ops []any
	entryPath, acl := o.entryPath(), o.target.client.acl

	switch entry := p.base.entry; {
	case entry == nil && p.keepEntry:
		// There is no leader, and no node to change.
	case entry == nil:
		ops = append(ops, &gozk.CreateRequest{Path: entryPath, Data: p.content.data, Acl: acl})
	case p.keepEntry:
		ops = append(ops, &gozk.CheckVersionRequest{Path: entryPath, Version: entry.version})
	case p.content.noNode:
		ops = append(ops, &gozk.DeleteRequest{Path: entryPath, Version: entry.version})
	default:
		ops = append(ops, &gozk.SetDataRequest{Path: entryPath, Data: p.content.data, Version: entry.version})
	}

	if !p.hasClaim {
		ops = append(ops, &gozk.CreateRequest{Path: o.claimPath, Data: []byte(o.claimant()), Acl: acl})
	}

	fenceVersion := int32(0)
	if p.base.fenceNode == nil {
		ops = append(ops, &gozk.CreateRequest{Path: o.fencePath, Acl: acl})
	} else {
		fenceVersion = p.base.fenceNode.version
	}

	generationPath := o.fencePath + "/" + p.fence.Generation
	if p.base.fence.Generation == "" {
		ops = append(ops, &gozk.CreateRequest{Path: generationPath, Acl: acl})
	} else {
		ops = append(ops, &gozk.CheckVersionRequest{Path: generationPath, Version: 0})
	}

	return append(ops, &gozk.SetDataRequest{Path: o.fencePath, Data: fenceData, Version: fenceVersion})
}

// versionAfter computes the version that results from a plan, which saves
// reading it back. stat is that of the fence node after the write, or empty for
// a prediction before it.
func (o *object) versionAfter(p *plan, fenceData []byte, stat *gozk.Stat) *version {
	fenceNode := newNode(fenceData, stat)
	entry := p.base.entry
	switch {
	case p.keepEntry:
	case p.content.noNode:
		entry = nil
	case entry == nil:
		entry = &node{data: p.content.data, zxid: fenceNode.zxid, createdZxid: fenceNode.zxid}
	default:
		entry = &node{
			data:        p.content.data,
			version:     entry.version + 1,
			zxid:        fenceNode.zxid,
			createdZxid: entry.createdZxid,
		}
	}
	if !o.isLatch() {
		return o.newVersion(entry, fenceNode, latchDirectory{}, 0)
	}

	// In a latch, only journald's own node changes. The other participants
	// stay.
	directory := latchDirectory{changes: p.base.changes}
	for _, l := range p.base.latches {
		if l.name != ownLatchName {
			directory.latches = append(directory.latches, l)
		}
	}
	if entry != nil {
		directory.latches = append(directory.latches, latchNode{name: ownLatchName, node: entry})
	}
	if len(directory.latches) != len(p.base.latches) {
		directory.changes++
	}
	return o.newVersion(nil, fenceNode, directory, 0)
}
