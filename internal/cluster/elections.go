package cluster

import (
	"context"
	"maps"
	"time"

	"github.com/leadership-journal/journald/internal/natsserver"
)

const (
	// A group is pushed into an election if its leader has been suspected for
	// suspectedDelay, or if it has had none for leaderlessDelay. The second is
	// longer than the interval of Raft's heartbeats, so that a member that has
	// just come back hears of a healthy leader before it would depose it.
	suspectedDelay  = 2 * pingInterval
	leaderlessDelay = 2 * time.Second

	// maxPushes limits the pushes for one election. On a slow disk a vote takes
	// seconds, and further pushes would start it over again and again.
	maxPushes = 2

	// dropInterval is how often a member without a majority withdraws.
	dropInterval = 4 * time.Second
)

// elections shortens the time without a leader after the loss of a member.
//
// NATS waits 4 to 9 s for a silent leader, since it can't tell a dead one from
// one that waits for its disk. That is most of the time that a lease can bear.
// The pings can tell, so a member that hears a majority starts the election
// itself. NATS's timeout remains for everything that the pings don't show.
type elections struct {
	*Member
	pending     map[string]pendingElection // by group
	hadMajority bool
	droppedAt   time.Time
}

type pendingElection struct {
	pushAt time.Time
	pushes int
}

func (e *elections) step(ctx context.Context) error {
	meta := e.meta()
	groups := map[string]natsserver.Group{natsserver.MetaGroup: meta}
	maps.Copy(groups, e.Groups(natsserver.JournalAccount))

	pending := map[string]pendingElection{}
	for name, g := range groups {
		hasLeader := g.Leader != "" && e.peers.answered(g.Leader, suspectedAfter)
		if !hasLeader && e.peers.countHeard(g.Peers) >= g.Majority {
			pending[name] = e.push(name, g.Leader)
		}
	}
	e.pending = pending

	if err := e.withdrawWithoutMajority(ctx, groups); err != nil {
		return err
	}
	if names := e.peers.setMembers(meta.Peers); len(names) == len(meta.Peers) && meta.Leader != "" {
		return e.dir.NoteMembers(names)
	}
	return nil
}

// push starts the election of a group without a working leader, when it is due.
func (e *elections) push(group, lostLeader string) pendingElection {
	now := time.Now()
	p, known := e.pending[group]
	switch {
	case !known && lostLeader != "":
		p.pushAt = now.Add(suspectedDelay)
	case !known:
		p.pushAt = now.Add(leaderlessDelay)
	case p.pushes < maxPushes && !now.Before(p.pushAt):
		e.Campaign(group)
		p = pendingElection{pushAt: now.Add(leaderlessDelay), pushes: p.pushes + 1}
	}
	return p
}

// withdrawWithoutMajority makes a member that is cut off stop leading, and sends
// its NATS clients to the others.
//
// Clients stay with a server for as long as it answers their pings. And a leader
// would go on adding entries to its log for 10 to 20 s, which NATS later takes
// back at a rate of one in each round trip.
func (e *elections) withdrawWithoutMajority(ctx context.Context, groups map[string]natsserver.Group) error {
	meta := groups[natsserver.MetaGroup]
	hasMajority := e.peers.countHeard(meta.Peers) >= meta.Majority
	if e.hadMajority && !hasMajority {
		e.logger.WarnContext(ctx, "this member hears no majority of its cluster, and sends its NATS clients away")
	}
	e.hadMajority = hasMajority
	if hasMajority {
		e.droppedAt = time.Time{}
	}
	if hasMajority || time.Since(e.droppedAt) < dropInterval {
		return nil
	}
	e.droppedAt = time.Now()
	for name, g := range groups {
		if e.peers.countHeard(g.Peers) < g.Majority {
			e.StepDown(name)
		}
	}
	return e.DropClients()
}
