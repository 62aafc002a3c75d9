package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/natsconn"
	"github.com/leadership-journal/journald/internal/natsserver"
	"github.com/leadership-journal/journald/journal/natslog"
)

// Buckets returns the streams that journald keeps beside the journal.
func Buckets() []string { return append(diskBuckets(), memoryBuckets()...) }

func diskBuckets() []string {
	return []string{"KV_seals", "OBJ_snapshots", "KV_leaders", "KV_observers"}
}

// memoryBuckets hold the leases. Their users create them again if they are lost.
func memoryBuckets() []string { return []string{"KV_alive", "KV_" + natslog.LeaseBucket} }

// replicationInterval is the time between two checks of the number of copies,
// while the same members are there.
const replicationInterval = 30 * time.Second

// replication adds copies to the streams as soon as there are members for them.
// It never removes one, since a member with an older configuration would undo
// the growth of the cluster.
type replication struct {
	*Member
	checkedAt time.Time
	heard     int // members at the last check
}

func (r *replication) step(ctx context.Context) error {
	heard := r.peers.countHeard(r.peers.memberIDs())
	if heard == r.heard && time.Since(r.checkedAt) < replicationInterval {
		return nil
	}

	want := r.opts.Log.Replicas
	for _, name := range append([]string{natslog.Name}, Buckets()...) {
		if heard < want {
			break
		}
		have, err := r.raise(ctx, name, want)
		if err != nil && !errors.Is(err, jetstream.ErrStreamNotFound) {
			return fmt.Errorf("add copies of %s: %w", name, err)
		}
		if name == natslog.Name {
			want = max(want, have)
		}
	}
	r.checkedAt, r.heard = time.Now(), heard
	return nil
}

// raise gives a stream at least this many copies, and returns how many it had.
func (r *replication) raise(ctx context.Context, name string, replicas int) (had int, err error) {
	ctx, cancel := context.WithTimeout(ctx, 3*requestTimeout)
	defer cancel()
	s, err := r.js.Stream(ctx, name)
	if err != nil {
		return 0, err
	}

	config := s.CachedInfo().Config
	if had = config.Replicas; had < replicas {
		config.Replicas = replicas
		if _, err = r.js.UpdateStream(ctx, config); err == nil {
			r.logger.InfoContext(ctx, "adding copies", "stream", name, "from", had, "to", replicas)
		}
	}
	return had, err
}

const (
	rescueInterval = 500 * time.Millisecond

	// stuckFor is how long a bucket must be unable to elect before it is
	// replaced. A healthy one has an empty replica only for a moment.
	stuckFor = time.Second
)

// rescue replaces a bucket in memory that can't elect a leader.
//
// A restarted server has an empty Raft log for such a bucket, and NATS counts an
// empty server's vote only if all servers vote. With one member away, the
// restart of another would stop all renewals until the first is back. On disk
// the buckets would not have this fault, but each renewal would wait for a
// sync, and a slow disk would end every lease.
//
// Leases survive the loss of their bucket: see package alive.
type rescue struct {
	*Member
	stuckSince map[string]time.Time // by Raft group
}

func (r *rescue) step(ctx context.Context) error {
	before := r.stuckSince
	r.stuckSince = map[string]time.Time{}
	if ids := r.peers.memberIDs(); r.peers.countHeard(ids) == len(ids) {
		return nil
	}

	for _, bucket := range memoryBuckets() {
		group, err := r.GroupOf(bucket)
		if err != nil {
			return err
		}
		if group == "" || !r.mustReplace(ctx, group) {
			continue
		}
		since, known := before[group]
		if !known {
			since = time.Now()
		}
		r.stuckSince[group] = since
		if time.Since(since) >= stuckFor {
			r.remove(ctx, bucket)
		}
	}
	return nil
}

// mustReplace reports whether a group can't elect with the servers that answer,
// and this member is the one to replace it.
func (r *rescue) mustReplace(ctx context.Context, group string) bool {
	g, meta := r.Groups(natsserver.JournalAccount)[group], r.meta()
	heard := r.peers.countHeard(g.Peers)
	if heard == len(g.Peers) || meta.Leader == "" || r.peers.countHeard(meta.Peers) < meta.Majority {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var present []string
	var voters int
	err := natsconn.AskRaft(ctx, r.system, natsserver.JournalAccount, group, func(s natsconn.RaftState) bool {
		if s.Majority > 0 {
			present = append(present, s.Server)
		}
		if s.LastIndex > 0 {
			voters++
		}
		return len(present) == heard
	})

	// The absent servers must be too few for a majority. Otherwise they could go
	// on renewing leases in the old bucket, unseen by the others.
	isSafe := len(g.Peers)-len(present) < g.Majority
	return err == nil && isSafe && voters < g.Majority && slices.Min(present) == r.name
}

func (r *rescue) remove(ctx context.Context, bucket string) {
	r.logger.WarnContext(ctx, "replacing a bucket in memory, which can't elect a leader without the member that is away",
		"stream", bucket)

	// Only the stream's leader would answer, and it has none. The next step
	// shows whether the bucket is gone.
	if err := r.js.Conn().PublishRequest("$JS.API.STREAM.DELETE."+bucket, r.js.Conn().NewInbox(), nil); err != nil {
		r.logger.WarnContext(ctx, "the bucket could not be replaced", "stream", bucket, "error", err)
	}
	clear(r.stuckSince)
}
