package cluster

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/natsserver"
)

const (
	// A group is pushed into an election if its leader has been suspected for
	// suspectedDelay, or if it has had none for leaderlessDelay. The second is
	// longer than the interval of Raft's heartbeats, so that a member that has
	// just come back hears of a healthy leader before it would depose it. A new
	// group has none to depose, nor has one at rest whose members all agree on that.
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

	// A member that stops waits up to handOverTimeout for its successors.
	handOverTimeout  = time.Second
	handOverInterval = 10 * time.Millisecond

	// dropInterval is how often a member without a majority withdraws.
	dropInterval = 4 * time.Second
)

// elections shortens the time without a leader after the loss of a member.
//
// NATS waits 4 to 9 s for a silent leader, since it can't tell a dead one from
// one that waits for its disk. That is most of the time that a lease can bear.
// The pings can tell, so a member that hears a majority starts the election
// itself. NATS's timeout remains for everything that the pings don't show.
//
// Renewing leases with a majority of instances, past NATS, would be a second consensus protocol, and appends would still wait.
type elections struct {
	*Member
	pending     map[string]pendingElection // by group
	reigns      map[string]reign           // by group
	hadMajority bool
	droppedAt   time.Time
}

// reign ties the leader of a term to one run of its process. A member that is
// restarted within a second misses too few pings to be suspected, but leads no more.
type reign struct {
	leader string
	term   uint64
	seenAt int // number of a ping
	boot   string
}

// isAlive notes the state of the group, and reports whether its leader still runs and leads.
func (r *reign) isAlive(name string, g natsserver.Group, p *peers) bool {
	if r.leader != g.Leader || r.term != g.Term {
		*r = reign{leader: g.Leader, term: g.Term, seenAt: p.lastPing()}
	}
	boot := p.bootAfter(g.Leader, r.seenAt)
	r.boot = cmp.Or(r.boot, boot)
	return g.Leader != "" && !p.suspects(g.Leader) && r.boot == boot && !p.hasSteppedDown(g.Leader, name, g.Term)
}

// pendingElection times the pushes of a group without a working leader.
type pendingElection struct {
	pushes  int
	term    uint64
	firstAt time.Time // of the first push by any member
	blindAt time.Time // of the next push by the clock
	retryAt time.Time // of the next push, if the group stays at rest

	rests   int  // looks that have found it at rest, before the first push
	wasBusy bool // one has not
}

// hasten makes the first push due if there is neither a leader to depose, nor a
// vote to disturb. It counts looks, since a slow disk stretches the time between them.
func (p *pendingElection) hasten(now time.Time, term uint64, isIdle, isAgreed bool) {
	if p.wasBusy = p.wasBusy || term != p.term || !isIdle; p.wasBusy {
		return
	}
	if p.rests++; isAgreed && p.rests >= int(restDelay/pingInterval) {
		p.firstAt, p.blindAt = now, now
	}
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

func (m *Member) allGroups() map[string]natsserver.Group {
	groups := map[string]natsserver.Group{natsserver.MetaGroup: m.meta()}
	maps.Copy(groups, m.Groups(natsserver.JournalAccount))
	return groups
}

func accountOf(group string) string {
	if group == natsserver.MetaGroup {
		return natsserver.SystemAccount
	}
	return natsserver.JournalAccount
}

// handOver passes on all that this member leads. NATS does so too when it stops,
// but may close its routes before the message is sent, and does not stay to vote.
func (m *Member) handOver(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, handOverTimeout)
	defer cancel()
	done := make(chan struct{})
	go func() { // a disk that hangs must not hold up the stop
		defer close(done)
		for name := range m.allGroups() {
			m.Retire(name)
		}
		isOpen := func(g natsserver.Group) bool { return g.Leader == "" && m.peers.countHeard(g.Peers) > g.Majority }
		for sleep.For(ctx, handOverInterval) {
			if !slices.ContainsFunc(slices.Collect(maps.Values(m.allGroups())), isOpen) {
				return
			}
		}
	}()
	select {
	case <-done:
	case <-ctx.Done():
	}
}

func (e *elections) step(ctx context.Context) error {
	groups := e.allGroups()
	meta := groups[natsserver.MetaGroup]

	pending, leaderless, reigns := map[string]pendingElection{}, map[string]natsserver.Group{}, map[string]reign{}
	for name, g := range groups {
		r := e.reigns[name]
		if !r.isAlive(name, g, e.peers) && e.peers.countHeard(g.Peers) >= g.Majority && e.peers.mayPush(name, g.Peers) {
			pending[name], leaderless[name] = e.push(ctx, name, g), g
		}
		reigns[name] = r
	}
	e.pending, e.reigns = pending, reigns
	e.peers.setLeaderless(leaderless)

	if e.peers.mayBeCutOff(meta) {
		e.StepDown(natsserver.MetaGroup)
	}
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
		first := time.Now().Add(firstDelay(g, natsconn.PeerID(e.name), e.peers))
		p = pendingElection{firstAt: first, blindAt: first, retryAt: first, term: g.Term}
	}
	if known && g.Leader == "" && !p.wasBusy && time.Now().Before(p.firstAt) {
		isIdle := e.isIdle(ctx, name, g)
		p.hasten(time.Now(), g.Term, isIdle, e.peers.agreeOnNoLeader(name, g))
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

// firstDelay returns how long a member waits before it pushes a group. NATS may have left the
// election of a new one to an absent server. All logs are equal then, so the lowest id needs no agreement.
func firstDelay(g natsserver.Group, self string, p *peers) time.Duration {
	present := slices.DeleteFunc(slices.Clone(g.Peers), p.suspects)
	switch {
	case g.Term == 0 && len(present) < len(g.Peers) && len(present) >= g.Majority && slices.Min(present) == self:
		return 0
	case g.Term == 0 || g.Leader != "":
		return suspectedDelay
	}
	return leaderlessDelay
}

// isIdle reports whether the members of a group tell their state at once, except
// those that are suspected. A server that writes its vote to the disk does not.
func (m *Member) isIdle(ctx context.Context, name string, g natsserver.Group) bool {
	ctx, cancel := context.WithTimeout(ctx, pingInterval)
	defer cancel()

	awaited := slices.DeleteFunc(slices.Clone(g.Peers), m.peers.suspects)
	return natsconn.AskRaft(ctx, m.system, accountOf(name), name, func(s natsconn.RaftState) bool {
		awaited = slices.DeleteFunc(awaited, func(id string) bool { return id == natsconn.PeerID(s.Server) })
		return len(awaited) == 0
	}) == nil
}

// mayBeCutOff reports whether this member suspects too many of a group for a majority, which is a second before it misses them.
//
// Its watches fall silent in that second, and replace their consumers. As the leader of the metadata it would log each of
// these changes in vain, and could not vote on a new bucket until NATS had taken them back. No lease needs that leader.
func (p *peers) mayBeCutOff(g natsserver.Group) bool {
	return len(slices.DeleteFunc(slices.Clone(g.Peers), p.suspects)) < g.Majority
}

// contact is a period in which a member hears a majority of its cluster.
type contact struct {
	ctx context.Context
	end context.CancelFunc
}

func newContact() *contact {
	c := &contact{}
	c.ctx, c.end = context.WithCancel(context.Background()) //nolint:forbidigo // only the loss of the majority ends it
	return c
}

// UntilCutOff returns a context that ends when this member hears no majority of its cluster.
func (m *Member) UntilCutOff() context.Context { return m.contact.Load().ctx }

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
	if contact := e.contact.Load(); !hasMajority {
		contact.end()
	} else if contact.ctx.Err() != nil {
		e.contact.Store(newContact())
	}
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
