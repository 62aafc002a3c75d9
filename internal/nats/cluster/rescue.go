package cluster

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/natsnames"
	"github.com/leadership-journal/journald/internal/nats/natsserver"
)

const (
	rescueInterval = pingInterval

	// stuckFor is how long a bucket must make no progress before it is replaced.
	// A leader tells its followers of a commit within a second.
	stuckFor = 2 * time.Second

	// servedFor is how long a leader must have served before a bucket is replaced
	// that works without this copy. A member's return forces an election, and the
	// holders must renew their leases before they can bear the next break.
	servedFor = 5 * time.Second

	// firstElection is the time that a new bucket gets to elect a leader. All of
	// its logs are empty until then, and NATS may have preferred an absent server.
	firstElection = 5 * time.Second
)

// rescue replaces a bucket in memory that does not work with every majority.
// Leases survive the loss of their bucket: see package alive. NATS has three ways
// into that state.
//
// A restarted server has an empty Raft log for such a bucket, and an empty
// server's vote counts only if all servers vote. With one member away, the
// restart of another would stop all renewals until the first is back. On disk
// the buckets would not have this fault, but each renewal would wait for a
// sync, and a slow disk would end every lease.
//
// A restarted server gets a snapshot first, and then the messages in it. If the
// leader dies in between, the server waits for the next one, and votes for no
// shorter log. Two in that state block the election even when all are back.
//
// And a leader that was cut off has entries that were never committed. It takes
// them back one at a time, which takes minutes for a busy bucket. Meanwhile the
// loss of another member, or of the link between the others, would stop all renewals too.
type rescue struct {
	*Member
	stuck  map[string]stuckGroup  // by Raft group
	groups map[string]bucketGroup // by bucket
}

// bucketGroup is the newest Raft group of a bucket. For the first one that this
// member has seen, createdAt is zero.
type bucketGroup struct {
	name      string
	createdAt time.Time
	removedAt time.Time // when this member last asked for its removal
}

// stuckGroup is a group that has committed nothing since it began to look stuck.
type stuckGroup struct {
	committed, term  uint64
	since, termSince time.Time

	// isSure is set after stuckFor. The group then counts as stuck until it commits,
	// since the loss of its leader only hides the fault.
	isSure bool
}

// advance notes the state of the group. The zero value is that of a working one.
func (s *stuckGroup) advance(now time.Time, g natsserver.Group, looksStuck bool) {
	switch {
	case !looksStuck && (!s.isSure || s.committed != g.Committed):
		*s = stuckGroup{}
	case s.since.IsZero() || s.committed != g.Committed:
		*s = stuckGroup{committed: g.Committed, term: g.Term, since: now, termSince: now}
	case s.term != g.Term:
		s.term, s.termSince = g.Term, now
	default:
		s.isSure = now.Sub(s.since) >= stuckFor
	}
}

// isDue reports whether the bucket should be replaced now. It is urgent unless
// the other copies are known to serve. It is hopeless without a leader and without
// voters, and then there is no progress to wait for.
func (s *stuckGroup) isDue(now time.Time, isUrgent, isHopeless bool) bool {
	if isHopeless && now.Sub(s.since) >= restDelay {
		return true
	}
	return s.isSure && (isUrgent || now.Sub(s.termSince) >= servedFor)
}

func (r *rescue) step(ctx context.Context) error {
	before := r.stuck
	r.stuck = map[string]stuckGroup{}
	groups, meta := r.Groups(natsserver.JournalAccount), r.meta()
	if r.peers.countHeard(meta.Peers) < meta.Majority {
		return nil
	}

	for _, bucket := range natsnames.MemoryBuckets() {
		name, err := r.GroupOf(bucket)
		if err != nil {
			return err
		}
		g, ok := groups[name]
		if !ok {
			continue
		}
		s := before[name]
		if !r.needsReplacing(ctx, bucket, name, g, &s) || r.peers.suspects(meta.Leader) || !r.takesRequests(ctx, bucket) {
			r.stuck[name] = s
		} else if err := r.remove(ctx, bucket); err != nil {
			return err
		}
	}
	return nil
}

// needsReplacing notes the state of a bucket's Raft group in s, and judges it.
func (r *rescue) needsReplacing(ctx context.Context, bucket, name string, g natsserver.Group, s *stuckGroup) bool {
	// NATS may place two copies on an absent server and one other, if it has not yet heard
	// that the third is back. Such a group need not get the time for its first election.
	present := r.peers.countHeard(g.Peers)
	absent, hasMajority := len(g.Peers)-present, present >= g.Majority

	// The absent servers must be too few for a majority. Otherwise they could go
	// on renewing leases in the old bucket, unseen by the others.
	if (r.isNew(bucket, name) && hasMajority) || absent >= g.Majority {
		*s = stuckGroup{}
		return false
	}

	lacksVoters := r.lacksVoters(ctx, name, g, absent)
	s.advance(time.Now(), g, lacksVoters || r.isBehind(g))
	isHopeless := lacksVoters && absent > 0 && (!hasMajority || r.peers.agreeOnNoLeader(name, g))
	isJustRemoved := time.Since(r.groups[bucket].removedAt) < stuckFor // a second removal could hit the successor
	isUrgent := lacksVoters || absent > 0 || r.peers.isBridge(g.Peers)
	return !isJustRemoved && s.isDue(time.Now(), isUrgent, isHopeless)
}

// takesRequests reports whether the leader of the metadata answers a question for the bucket. One
// that still waits for a follower to catch up would drop the removal, which is not repeated soon.
func (r *rescue) takesRequests(ctx context.Context, bucket string) bool {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	_, err := natsconn.Ask(ctx, func(ctx context.Context) (string, error) {
		return r.js.StreamNameBySubject(ctx, "$KV."+strings.TrimPrefix(bucket, natsnames.KV)+".*")
	})
	return err == nil
}

// isNew reports whether a group has just taken the place of another one.
func (r *rescue) isNew(bucket, group string) bool {
	switch last, known := r.groups[bucket]; {
	case !known:
		r.groups[bucket] = bucketGroup{name: group}
	case last.name != group:
		r.groups[bucket] = bucketGroup{name: group, createdAt: time.Now()}
	}
	return time.Since(r.groups[bucket].createdAt) < firstElection
}

// isBehind reports whether this member's copy lags behind a leader that answers.
func (r *rescue) isBehind(g natsserver.Group) bool {
	return g.IsBehind && g.Leader != natsconn.PeerID(r.name) && !r.peers.suspects(g.Leader)
}

// lacksVoters reports whether too few of the servers that are present have a copy
// that is fit for an election. It is true on one of them only, so that a bucket is
// replaced once.
func (r *rescue) lacksVoters(ctx context.Context, name string, g natsserver.Group, absent int) bool {
	if absent == 0 && !g.IsPaused {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	// A server that has just started answers before it runs the group. The next step asks it again.
	var present []natsconn.RaftState
	err := natsconn.AskRaft(ctx, r.system, natsserver.JournalAccount, name, func(s natsconn.RaftState) bool {
		if s.Majority > 0 || slices.Contains(g.Peers, natsconn.PeerID(s.Server)) {
			present = append(present, s)
		}
		return len(present) >= max(len(g.Peers)-absent, 1)
	})
	isStarting := func(s natsconn.RaftState) bool { return s.Majority == 0 }
	return err == nil && !slices.ContainsFunc(present, isStarting) && rescuer(present, absent > 0) == r.name
}

// rescuer returns the first of the servers that notice a lack of voters, or "" if
// there are enough. A paused copy counts while it has a leader to fetch from.
func rescuer(present []natsconn.RaftState, isMemberAway bool) string {
	hasLeader := slices.ContainsFunc(present, func(s natsconn.RaftState) bool { return s.Leader == natsconn.PeerID(s.Server) })
	var noticing []string
	var voters int
	for _, s := range present {
		isStranded := s.IsPaused && !hasLeader
		if s.LastIndex > 0 && !isStranded {
			voters++
		}
		if isMemberAway || isStranded {
			noticing = append(noticing, s.Server)
		}
	}
	if len(noticing) == 0 || voters >= present[0].Majority {
		return ""
	}
	return slices.Min(noticing)
}

// remove deletes a bucket, which its users then create again. It waits for no
// answer, since only the bucket's leader would give one.
func (r *rescue) remove(ctx context.Context, bucket string) error {
	r.logger.WarnContext(ctx, "replacing a bucket in memory that makes no progress; leases stay valid", "stream", bucket)
	r.groups[bucket] = bucketGroup{name: r.groups[bucket].name, removedAt: time.Now()}
	conn := r.js.Conn()
	if err := conn.PublishRequest("$JS.API.STREAM.DELETE."+bucket, conn.NewInbox(), nil); err != nil {
		return fmt.Errorf("replace %s: %w", bucket, err)
	}
	return nil
}
