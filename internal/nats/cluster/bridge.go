package cluster

import (
	"context"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/natsserver"
)

const (
	// A member that has just started is heard by some a moment before the others.
	// So a bridge counts once it has been seen in more than bridgeLooks steps.
	bridgeLooks = 2

	// transferInterval leaves a group time to work if its bridge can't be elected yet.
	transferInterval = 2 * time.Second
)

// bridge returns a member of a group that hears all the others that are alive,
// if this member does not. Otherwise it returns "".
//
// NATS has no pre-vote, and forwards no message from one route to another. If the
// link between two members is cut, they depose each other for as long as that lasts,
// with the vote of the third. And the clients of each can't reach a stream that the
// other leads. So the third member, the bridge, has to lead.
func (p *peers) bridge(group []string) string {
	var alive []string
	heard := map[string][]string{}
	for _, id := range group {
		if hears := p.heardBy(id); hears != nil {
			heard[id] = hears
			alive = append(alive, hears...)
		}
	}
	alive = slices.DeleteFunc(alive, func(id string) bool { return !slices.Contains(group, id) })
	if !slices.ContainsFunc(alive, p.suspects) {
		return ""
	}

	for _, id := range slices.Sorted(slices.Values(group)) {
		isMissed := func(other string) bool { return !slices.Contains(heard[id], other) }
		if !slices.ContainsFunc(alive, isMissed) {
			return id
		}
	}
	return ""
}

// bridging passes what this member leads to the bridge, while a link of its own is cut.
type bridging struct {
	*Member
	looks         int // steps in a row with a bridge
	transferredAt time.Time
}

func (b *bridging) step(ctx context.Context) error {
	members := b.peers.memberIDs()
	if b.peers.bridge(members) == "" {
		b.looks = 0
		return nil
	}
	if b.looks++; b.looks <= bridgeLooks || time.Since(b.transferredAt) < transferInterval {
		return nil
	}
	for name, g := range b.allGroups() {
		b.transfer(ctx, name, g)
	}
	return nil
}

func (b *bridging) transfer(ctx context.Context, name string, g natsserver.Group) {
	bridge := b.peers.bridge(g.Peers)
	if bridge == "" || g.Leader != natsconn.PeerID(b.name) {
		return
	}
	b.logger.WarnContext(ctx, "this member has no link to one that runs, and hands over to a member that reaches both",
		"raftGroup", name, "to", b.peers.name(bridge))
	b.transferredAt = time.Now()
	b.StepDown(name, bridge)
}
