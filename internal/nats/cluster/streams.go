package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/natsnames"
	"github.com/leadership-journal/journald/internal/nats/natsserver"
	"github.com/leadership-journal/journald/journal/natslog"
)

// replicationInterval is the time between two checks of the number of copies,
// while the members and the streams stay the same.
const replicationInterval = 30 * time.Second

// replication adds copies to the streams as soon as there are members for them.
// It never removes one, since a member with an older configuration would undo
// the growth of the cluster.
type replication struct {
	*Member
	checkedAt time.Time
	heard     int      // members at the last check
	groups    []string // Raft groups at the last check
}

func (r *replication) step(ctx context.Context) error {
	heard := r.peers.countHeard(r.peers.memberIDs())
	// A replaced bucket is a new group. It may lack a copy although all members
	// are there, since NATS takes some seconds to notice one that has returned.
	groups := slices.Sorted(maps.Keys(r.Groups(natsserver.JournalAccount)))
	if heard == r.heard && slices.Equal(groups, r.groups) && time.Since(r.checkedAt) < replicationInterval {
		return nil
	}

	want := r.opts.Log.Replicas
	for _, name := range append([]string{natslog.Name}, natsnames.Buckets()...) {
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
	r.checkedAt, r.heard, r.groups = time.Now(), heard, groups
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

// placementPatience is the time that NATS gets to assign a missing copy.
const placementPatience = 10 * time.Second

// placement makes NATS assign the copies that a removal has left without a
// member. NATS does that only when a member joins for the first time, and when
// the cluster gets a new leader. So a replacement that was restarting during
// the removal would stay empty, unless the leader steps down.
type placement struct {
	*Member
	lackingSince time.Time
}

func (p *placement) step(ctx context.Context) error {
	meta := p.meta()
	var group string
	if meta.Leader == natsconn.PeerID(p.name) {
		var err error
		if group, err = p.GroupOf(natslog.Name); err != nil {
			return err
		}
	}

	copies := len(p.Groups(natsserver.JournalAccount)[group].Peers)
	switch {
	case copies == 0 || copies >= min(p.opts.Log.Replicas, p.peers.countHeard(meta.Peers)):
		p.lackingSince = time.Time{}
	case p.lackingSince.IsZero():
		p.lackingSince = time.Now()
	case time.Since(p.lackingSince) > placementPatience:
		p.logger.InfoContext(ctx, "a member has no copy of the journal, so the cluster elects a leader that assigns one", "copies", copies)
		p.StepDown(natsserver.MetaGroup)
	}
	return nil
}
