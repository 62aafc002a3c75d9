package zk

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/leadership-journal/journald/internal/wire/znode"
	"github.com/leadership-journal/journald/journal"
)

// objectVersion is a snapshot of the znodes of one component: the entry, which
// names the leader, and the fence, which holds the journal sequence.
//
// In the layout latch, the leader is instead the first node in a directory, as
// in Curator's LeaderLatch. The entry is then journald's own node in that
// directory, which need not be the first.
type objectVersion struct {
	entry     *node  // nil if missing
	fenceNode *node  // nil if missing
	fence     *fence // decoded fenceNode; never nil
	latchDirectory
	revision uint64 // highest zxid of any of the nodes, or of their deletion

	publisher string // see [object.readPublisher]
}

// latchDirectory is the content of the directory of a latch.
type latchDirectory struct {
	latches          []latchNode // sorted in Curator's order; the first one is the leader
	childChangeCount int32       // number of creations and deletions of nodes
}

type latchNode struct {
	name string
	node *node
}

// Curator sorts the nodes of a latch by the number after the last "latch-".
const (
	latchNumberPrefix = "latch-"
	ownLatchName      = znode.OwnLatchName
)

// newVersion creates a snapshot from the znodes of a component. The parameter
// absentSince is the newest revision at which a missing node may have been
// deleted.
func (o *object) newVersion(
	entry, fenceNode *node, d latchDirectory, absentSince uint64,
) *objectVersion {
	v := &objectVersion{
		entry:          entry,
		fenceNode:      fenceNode,
		fence:          parseFence(fenceNode),
		latchDirectory: d,
		revision:       absentSince,
	}
	slices.SortStableFunc(v.latches, func(a, b latchNode) int {
		return strings.Compare(latchNumber(a.name), latchNumber(b.name))
	})

	for _, l := range v.latches {
		if l.name == ownLatchName {
			v.entry = l.node
		}
		v.revision = max(v.revision, l.node.zxid)
	}
	for _, n := range []*node{entry, fenceNode} {
		if n != nil {
			v.revision = max(v.revision, n.zxid)
		}
	}
	return v
}

// latchNumber returns the number by which Curator sorts the latch nodes.
func latchNumber(name string) string {
	if i := strings.LastIndex(name, latchNumberPrefix); i >= 0 {
		return name[i+len(latchNumberPrefix):]
	}
	return name
}

// read reads all nodes of the object from the server. It reads the fence first.
// If another instance of journald writes between the reads, the fence changes,
// and a write that is based on this version fails.
func (o *object) read(ctx context.Context, s *session) (*objectVersion, error) {
	var entry, fenceNode *node
	var directory latchDirectory
	var fenceAbsentSince, absentSince uint64
	var err error
	if !o.target.spec.Observe {
		if fenceNode, fenceAbsentSince, err = o.readFence(ctx, s); err != nil {
			return nil, err
		}
	}

	if o.isLatch() {
		directory, absentSince, err = s.readDirectory(ctx, o.path)
	} else {
		entry, absentSince, err = s.getNodeOrAbsenceRevision(ctx, o.path)
	}
	if err != nil {
		return nil, err
	}

	v := o.newVersion(entry, fenceNode, directory, max(absentSince, fenceAbsentSince))
	if v.fence.Generation != "" {
		generation, err := s.getNode(ctx, o.pathOf(v.fence)+"/"+v.fence.Generation)
		if err != nil {
			return nil, err
		}
		if generation == nil {
			// Somebody has deleted the child znode by which writes detect a
			// recreated fence. The next write creates a new one.
			v.fence.Generation = ""
		}
	}
	return v, o.readPublisher(ctx, s, v)
}

// readFence is getNodeOrAbsenceRevision for the fence, wherever it is.
func (o *object) readFence(ctx context.Context, s *session) (*node, uint64, error) {
	claim, claimAbsentSince, err := s.getNodeOrAbsenceRevision(ctx, o.claimNodePath)
	if err != nil || isFence(claim) {
		return claim, 0, err
	}
	n, absentSince, err := s.getNodeOrAbsenceRevision(ctx, o.fencePath)
	if n == nil {
		absentSince = max(absentSince, claimAbsentSince)
	}
	return n, absentSince, err
}

// getNodeOrAbsenceRevision reads a node. If the node is missing, it returns a
// revision that is at least as new as the deletion instead.
func (s *session) getNodeOrAbsenceRevision(ctx context.Context, path string) (*node, uint64, error) {
	n, err := s.getNode(ctx, path)
	if err != nil || n != nil {
		return n, 0, err
	}
	zxid, err := s.missingNodeRevision(ctx, path)
	return nil, zxid, err
}

// readDirectory reads the nodes in the directory of a latch. If one of them is
// deleted in the meantime, it starts again.
func (s *session) readDirectory(ctx context.Context, path string) (d latchDirectory, absentSince uint64, err error) {
	for {
		l, err := s.listChildren(ctx, path)
		if err != nil {
			return latchDirectory{}, 0, err
		}
		if l == nil {
			zxid, err := s.missingNodeRevision(ctx, path)
			return latchDirectory{}, zxid, err
		}

		latches := make([]latchNode, 0, len(l.names))
		for _, name := range l.names {
			n, err := s.getNode(ctx, path+"/"+name)
			if err != nil {
				return latchDirectory{}, 0, err
			}
			if n != nil {
				latches = append(latches, latchNode{name: name, node: n})
			}
		}
		if len(latches) == len(l.names) {
			return latchDirectory{latches: latches, childChangeCount: l.changeCount}, l.zxid, nil
		}
	}
}

// leadership is the state that a component's znodes show: the leader, the fence
// and the participants. The watcher compares it to detect changes.
type leadership struct {
	revision     uint64
	sequence     uint64 // journal sequence in the fence
	owner        string
	entry        *journal.LeaderInfo
	participants []string // participants of another system's election
	latchNode    string   // path of journald's node in an observed latch

	// The server's counters, from which znodeChangeCountTo detects missed
	// changes. Those of the entry are 0 for an observed target, because its
	// owner may rewrite the entry without changing the leader.
	entryCreatedZxid uint64 // zxid at which the entry was created; 0 if there is no entry
	entryVersion     int32  // number of writes to the entry since then
	directoryChanges int32  // see latchDirectory
}

func (o *object) leadershipInVersion(v *objectVersion) leadership {
	l := leadership{revision: v.revision, sequence: v.fence.Sequence, owner: v.fence.Owner, directoryChanges: v.childChangeCount}
	if v.entry != nil && !o.target.spec.Observe {
		l.entryCreatedZxid = v.entry.createdZxid
		l.entryVersion = v.entry.version
	}

	leaderNode := v.entry
	switch isObserved := o.target.spec.Observe; {
	case o.isLatch() && isObserved && v.entry != nil:
		// Each leader is written into the same node, so its session begins with that write.
		leaderNode = &node{data: v.entry.data, createdZxid: v.entry.zxid}
		l.latchNode, l.owner = o.entryPath(), v.publisher
	case len(v.latches) > 0:
		leaderNode = v.latches[0].node
	case !isObserved && v.entry != nil && v.entry.ephemeralOwner != 0:
		l.participants = []string{fmt.Sprintf("session 0x%x", uint64(v.entry.ephemeralOwner))}
	}
	if leaderNode != nil {
		l.entry = o.layout.decode(leaderNode, v.fence)
	}
	for _, n := range v.latches {
		if n.name != ownLatchName {
			l.participants = append(l.participants, string(n.node.data))
		}
	}
	return l
}

// equal compares two states. It ignores the revision and the counters.
func (l *leadership) equal(other *leadership) bool {
	return l.sequence == other.sequence && l.owner == other.owner &&
		l.entry.Equal(other.entry) &&
		slices.Equal(l.participants, other.participants)
}

// needsReport reports whether the journal must hear of a change. A sequence
// that merely rises is harmless, but one that falls means that the fence was
// deleted or set back.
func (l *leadership) needsReport(next *leadership) bool {
	return next.sequence < l.sequence || next.owner != l.owner || next.latchNode != l.latchNode ||
		!l.entry.Equal(next.entry) ||
		!slices.Equal(l.participants, next.participants)
}

// znodeChangeCountTo returns the number of znode changes between l and next,
// according to the server's counters. If it is more than one, the versions in
// between are unknown.
func (l *leadership) znodeChangeCountTo(next *leadership) uint32 {
	// If the latch directory was deleted and created again, its change counter
	// has restarted, and the difference wraps around to a very large number.
	inDirectory := uint32(next.directoryChanges - l.directoryChanges)
	if l.entryCreatedZxid == next.entryCreatedZxid {
		return inDirectory + uint32(next.entryVersion-l.entryVersion)
	}

	// The entry was created or deleted. In a latch, the directory's count of
	// child changes already includes this.
	replaced := uint32(0)
	if l.entryCreatedZxid != 0 {
		replaced++
	}
	if next.entryCreatedZxid != 0 {
		replaced++
	}
	return max(inDirectory, replaced) + uint32(next.entryVersion)
}
