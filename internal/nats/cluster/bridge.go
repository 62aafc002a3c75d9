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

// isBridge reports whether a member of a group misses another one that this member hears.
func (p *peers) isBridge(group []string) bool {
	present := slices.DeleteFunc(slices.Clone(group), p.suspects)
	return slices.ContainsFunc(present, func(id string) bool {
		hears := p.heardBy(id)
		return len(hears) > 0 && slices.ContainsFunc(present, func(other string) bool { return !slices.Contains(hears, other) })
	})
}

// mayPush reports whether this member may start the election of a group. The end of a cut link can't
// hear a leader at the other end, and so takes the bridge's word for it that there is none.
func (p *peers) mayPush(name string, group []string) bool {
	bridge := p.bridge(group)
	p.mu.Lock()
	defer p.mu.Unlock()
	return bridge == "" || p.saysLeaderless(bridge, name)
}

// bridging passes what this member leads to the bridge, while a link of its own is cut.
type bridging struct {
	*Member
	looks         int // steps in a row with a bridge
	transferredAt time.Time
	before        map[string]natsserver.Group // at the last of these steps
}

func (b *bridging) step(ctx context.Context) error {
	members := b.peers.memberIDs()
	if b.peers.bridge(members) == "" {
		b.looks = 0
		return nil
	}
	groups := b.allGroups()
	if b.looks++; b.looks > bridgeLooks && time.Since(b.transferredAt) >= transferInterval {
		for name, g := range groups {
			b.transfer(ctx, name, g)
		}
	}
	b.before = groups
	return nil
}

// hasCaughtUp reports whether a member has all that the leader's log had a step ago. Under load it never has
// the very last entry. One that lags can't be elected, and would lose the leader from which it fetches the rest.
func hasCaughtUp(id string, now, before natsserver.Group) bool {
	return now.Term == before.Term && now.Replicated[id] >= before.LogEnd[1]
}

// isElectable asks a member about its copy. After a snapshot its log looks complete, but it can't be elected until it
// has fetched the messages in that snapshot. It tries that only every five seconds, and needs a leader then.
func (b *bridging) isElectable(ctx context.Context, group, id string) bool {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var state natsconn.RaftState
	err := natsconn.AskRaft(ctx, b.system, accountOf(group), group, func(s natsconn.RaftState) bool {
		state = s
		return natsconn.PeerID(s.Server) == id
	})
	return err == nil && !state.IsPaused
}

func (b *bridging) transfer(ctx context.Context, name string, g natsserver.Group) {
	bridge := b.peers.bridge(g.Peers)
	if bridge == "" || g.Leader != natsconn.PeerID(b.name) || !hasCaughtUp(bridge, g, b.before[name]) || !b.isElectable(ctx, name, bridge) {
		return
	}
	b.logger.WarnContext(ctx, "this member has no link to one that runs, and hands over to a member that reaches both",
		"raftGroup", name, "to", b.peers.name(bridge))
	b.transferredAt = time.Now()
	b.StepDown(name, bridge)
}
