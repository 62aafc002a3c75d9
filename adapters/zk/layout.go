package zk

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"

	"github.com/google/uuid"

	"github.com/leadership-journal/journald/internal/wire/leaderjson"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// maxNodeSize is the maximum size of a node's data. By default, ZooKeeper
// limits a whole request to a little less than 1 MiB (jute.maxbuffer).
const maxNodeSize = 1_000_000

// canonicalUUIDLength is the length of the form 8-4-4-4-12. uuid.Parse also
// accepts other forms.
const canonicalUUIDLength = 36

// Push records in journals contain these texts, so they must not change.
var (
	errNoAddress    = errors.New("the leader has no address, and a reader of this layout needs one")
	errNodeTooLarge = fmt.Errorf("it takes more than the %d bytes that a znode may hold", maxNodeSize)
)

// nodeContent is the content that a node must have.
type nodeContent struct {
	data         []byte
	mustBeAbsent bool // the node must be missing
}

// layout is the format in which a znode stores the leader of a component. The
// layouts flink and latch imitate Flink and Curator, so that their unmodified
// clients can find a leader that journald publishes.
type layout interface {
	// encode returns the content for an entry, or an error if the layout can't
	// represent its leader.
	encode(sequence uint64, e *projector.Entry) (nodeContent, error)

	// decode returns the leader that readers see in a node, or nil. The
	// parameter f is the fence that was written together with the node.
	decode(n *node, f *fence) *journal.LeaderInfo

	// recognizes reports whether a node has nothing but a leader, or other data that encode returns.
	recognizes(n *node) bool
}

func newLayout(name string) layout {
	switch name {
	case Flink:
		return flinkLayout{}
	case Latch:
		return latchLayout{}
	}
	return jsonLayout{}
}

// flinkLayout stores the address and the session as a Java object stream. If
// there is no leader, the node is empty.
type flinkLayout struct{}

func (flinkLayout) encode(_ uint64, e *projector.Entry) (nodeContent, error) {
	if e.Leader == nil {
		return nodeContent{}, nil
	}

	session, err := uuid.Parse(e.Leader.Session)
	if err != nil || len(e.Leader.Session) != canonicalUUIDLength {
		return nodeContent{}, fmt.Errorf("session %q is not a UUID, which Flink needs", e.Leader.Session)
	}
	if e.Leader.Address == "" {
		return nodeContent{}, errNoAddress
	}
	data, err := encodeConnectionInfo(e.Leader.Address, session)
	return nodeContent{data: data}, err
}

func (flinkLayout) decode(n *node, _ *fence) *journal.LeaderInfo {
	address, session, err := decodeConnectionInfo(n.data)
	if err != nil {
		return nil
	}
	return &journal.LeaderInfo{Session: session.String(), Address: address}
}

func (l flinkLayout) recognizes(n *node) bool { return len(n.data) == 0 || l.decode(n, nil) != nil }

// latchLayout stores the address as the id of a latch's participant. If there
// is no leader, there is no node, because Curator's readers fail if a node is
// empty.
type latchLayout struct{}

func (latchLayout) encode(_ uint64, e *projector.Entry) (nodeContent, error) {
	switch {
	case e.Leader == nil:
		return nodeContent{mustBeAbsent: true}, nil
	case e.Leader.Address == "":
		return nodeContent{}, errNoAddress
	case len(e.Leader.Address) > maxNodeSize:
		return nodeContent{}, errNodeTooLarge
	}
	return nodeContent{data: []byte(e.Leader.Address)}, nil
}

// decode returns the leader. If journald has written the node, the leader info
// is in the fence. For the node of another system, it derives the session from
// the zxid at which the node was created.
func (latchLayout) decode(n *node, f *fence) *journal.LeaderInfo {
	id := string(n.data)
	if id == "" {
		return nil
	}
	if f != nil && f.Leader != nil && f.Leader.Address == id {
		return f.Leader
	}

	leader := &journal.LeaderInfo{Session: fmt.Sprintf("0x%x", n.createdZxid), Candidate: id}
	if u, err := url.Parse(id); err == nil && u.Scheme != "" && u.Host != "" {
		leader.Address = id
	}
	return leader
}

func (latchLayout) recognizes(*node) bool { return true } // no other program uses the name of journald's node

// jsonLayout stores the leader info and the sequence as JSON. If there is no
// leader, the JSON has only the sequence.
type jsonLayout struct{}

type jsonEntry struct {
	Sequence uint64 `json:"sequence"`
	journal.LeaderInfo
}

type jsonEntryWithoutLeader struct {
	Sequence uint64 `json:"sequence"`
}

func (jsonLayout) encode(sequence uint64, e *projector.Entry) (nodeContent, error) {
	var entry any = jsonEntryWithoutLeader{Sequence: sequence}
	if e.Leader != nil {
		entry = jsonEntry{Sequence: sequence, LeaderInfo: *e.Leader}
	}
	data, err := json.Marshal(entry)
	if err == nil && len(data) > maxNodeSize {
		err = errNodeTooLarge
	}
	return nodeContent{data: data}, err
}

func (jsonLayout) decode(n *node, _ *fence) *journal.LeaderInfo {
	return leaderjson.Decode(n.data)
}

func (jsonLayout) recognizes(n *node) bool {
	var members map[string]uint64
	if json.Unmarshal(n.data, &members) == nil && slices.Equal(slices.Collect(maps.Keys(members)), []string{"sequence"}) {
		return true
	}
	return leaderjson.IsOnlyLeader(n.data, "sequence")
}

// matchesNode reports whether n, which is nil for a missing node, needs no
// write. A missing node is always right if there is no leader, so none is
// created just to say so.
func (c *nodeContent) matchesNode(n *node, leader *journal.LeaderInfo) bool {
	switch {
	case n == nil:
		return c.mustBeAbsent || leader == nil
	case c.mustBeAbsent:
		return false
	}
	return bytes.Equal(n.data, c.data)
}
