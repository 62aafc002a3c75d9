package cluster

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/natsserver"
)

const (
	// A group is pushed into an election if its leader has been suspected for
	// suspectedDelay, or if it has had none for leaderlessDelay. The second is
	// longer than the interval of Raft's heartbeats, so that a member that has
	// just come back hears of a healthy leader before it would depose it. A new
	// group has none to depose, and NATS may have left its election to an absent server.
	suspectedDelay  = 2 * pingInterval
	leaderlessDelay = 2 * time.Second

	// Members that campaign within the time of one sync split the vote. So the one
	// with the longest log goes first, and the others give it headStart.
	headStart = 3 * time.Second

	// A push comes to nothing if the vote is split, or the server is still
	// catching up. But on a slow disk a vote takes seconds, and pushes would start
	// it over again and again. So only blindPushes go by the clock. Any other needs
	// a group that has been at rest for restDelay, with the same term and with
	// members that don't wait for their disks.
	blindPushes = 2
	restDelay   = 2 * pingInterval

	// campaignDelay is the time within which NATS acts on a push.
	campaignDelay = time.Second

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

// pendingElection times the pushes of a group without a working leader.
type pendingElection struct {
	pushes  int
	term    uint64
	firstAt time.Time // of the first push by any member
	blindAt time.Time // of the next push by the clock
	retryAt time.Time // of the next push, if the group stays at rest
}

// advance notes the state of the group, and reports whether a push is due.
func (p *pendingElection) advance(now time.Time, term uint64, isIdle bool) bool {
	if restedAt := now.Add(restDelay); (term != p.term || !isIdle) && restedAt.After(p.retryAt) {
		p.retryAt = restedAt
	}
	p.term = term

	isDue := (p.pushes < blindPushes && !now.Before(p.blindAt)) || !now.Before(p.retryAt)
	if isDue {
		p.pushes++
		p.blindAt, p.retryAt = now.Add(leaderlessDelay), now.Add(campaignDelay)
	}
	return isDue
}

func (e *elections) step(ctx context.Context) error {
	meta := e.meta()
	groups := map[string]natsserver.Group{natsserver.MetaGroup: meta}
	maps.Copy(groups, e.Groups(natsserver.JournalAccount))

	pending, logs := map[string]pendingElection{}, map[string]natsserver.LogEnd{}
	for name, g := range groups {
		hasLeader := g.Leader != "" && e.peers.answered(g.Leader, suspectedAfter)
		if !hasLeader && e.peers.countHeard(g.Peers) >= g.Majority {
			pending[name], logs[name] = e.push(ctx, name, g), g.LogEnd
		}
	}
	e.pending = pending
	e.peers.setLeaderless(logs)

	if err := e.withdrawWithoutMajority(ctx, groups); err != nil {
		return err
	}
	if names := e.peers.setMembers(meta.Peers); len(names) == len(meta.Peers) && meta.Leader != "" {
		return e.dir.NoteMembers(names)
	}
	return nil
}

// push starts the election of a group without a working leader, when it is due.
func (e *elections) push(ctx context.Context, name string, g natsserver.Group) pendingElection {
	p, known := e.pending[name]
	if !known {
		first := time.Now().Add(leaderlessDelay)
		if g.Leader != "" || g.Term == 0 {
			first = time.Now().Add(suspectedDelay)
		}
		return pendingElection{firstAt: first, blindAt: first, retryAt: first}
	}
	if p.pushes == 0 && time.Since(p.firstAt) < headStart && !e.peers.goesFirst(name, g.LogEnd) {
		return p
	}

	isIdle := p.pushes > 0 && e.isIdle(ctx, name, g)
	if p.advance(time.Now(), g.Term, isIdle) {
		e.Campaign(name)
	}
	return p
}

// isIdle reports whether the members of a group tell their state at once, except
// those that are suspected. A server that writes its vote to the disk does not.
func (m *Member) isIdle(ctx context.Context, name string, g natsserver.Group) bool {
	ctx, cancel := context.WithTimeout(ctx, pingInterval)
	defer cancel()

	account := natsserver.JournalAccount
	if name == natsserver.MetaGroup {
		account = natsserver.SystemAccount
	}
	awaited := slices.DeleteFunc(slices.Clone(g.Peers), func(id string) bool { return !m.peers.answered(id, suspectedAfter) })
	return natsconn.AskRaft(ctx, m.system, account, name, func(s natsconn.RaftState) bool {
		awaited = slices.DeleteFunc(awaited, func(id string) bool { return id == natsconn.PeerID(s.Server) })
		return len(awaited) == 0
	}) == nil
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
		e.logger.WarnContext(ctx, "this member hears no majority of its cluster, and disconnects its NATS clients")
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
