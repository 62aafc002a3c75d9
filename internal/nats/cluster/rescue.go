package cluster

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/natsnames"
	"github.com/leadership-journal/journald/internal/nats/natsserver"
)

const (
	rescueInterval = 500 * time.Millisecond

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
// Leases survive the loss of their bucket: see package alive. NATS has two ways
// into that state.
//
// A restarted server has an empty Raft log for such a bucket, and an empty
// server's vote counts only if all servers vote. With one member away, the
// restart of another would stop all renewals until the first is back. On disk
// the buckets would not have this fault, but each renewal would wait for a
// sync, and a slow disk would end every lease.
//
// And a leader that was cut off has entries that were never committed. It takes
// them back one at a time, which takes minutes for a busy bucket. Meanwhile the
// loss of another member would stop all renewals too.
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

// isDue reports whether the bucket should be replaced now.
func (s *stuckGroup) isDue(now time.Time, isMemberAway bool) bool {
	return s.isSure && (isMemberAway || now.Sub(s.termSince) >= servedFor)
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
		// The absent servers must be too few for a majority. Otherwise they could go
		// on renewing leases in the old bucket, unseen by the others.
		g, ok := groups[name]
		absent := len(g.Peers) - r.peers.countHeard(g.Peers)
		if !ok || r.isNew(bucket, name) || absent >= g.Majority {
			continue
		}

		s := before[name]
		s.advance(time.Now(), g, r.looksStuck(ctx, name, g, absent))
		if !s.isDue(time.Now(), absent > 0) || !r.peers.answered(meta.Leader, suspectedAfter) {
			r.stuck[name] = s
		} else if err := r.remove(ctx, bucket); err != nil {
			return err
		}
	}
	return nil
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

// looksStuck reports whether this member should replace a group, if the group
// stays as it is.
func (r *rescue) looksStuck(ctx context.Context, name string, g natsserver.Group, absent int) bool {
	followsAnother := g.Leader != natsconn.PeerID(r.name) && r.peers.answered(g.Leader, suspectedAfter)
	return (followsAnother && g.IsBehind) || (absent > 0 && r.lacksVoters(ctx, name, len(g.Peers)-absent))
}

// lacksVoters reports whether too few of the servers that are present have a log.
// It is true only on the first of them, so that a bucket is replaced once.
func (r *rescue) lacksVoters(ctx context.Context, group string, heard int) bool {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()

	var present []string
	var voters, majority int
	err := natsconn.AskRaft(ctx, r.system, natsserver.JournalAccount, group, func(s natsconn.RaftState) bool {
		if s.Majority > 0 {
			present, majority = append(present, s.Server), s.Majority
		}
		if s.LastIndex > 0 {
			voters++
		}
		return len(present) >= max(heard, 1)
	})
	return err == nil && voters < majority && slices.Min(present) == r.name
}

// remove deletes a bucket, which its users then create again. It waits for no
// answer, since only the bucket's leader would give one.
func (r *rescue) remove(ctx context.Context, bucket string) error {
	r.logger.WarnContext(ctx, "replacing a bucket in memory that makes no progress; leases stay valid", "stream", bucket)
	conn := r.js.Conn()
	if err := conn.PublishRequest("$JS.API.STREAM.DELETE."+bucket, conn.NewInbox(), nil); err != nil {
		return fmt.Errorf("replace %s: %w", bucket, err)
	}
	return nil
}
