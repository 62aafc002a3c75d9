package natslog

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/lib/retry"
	"github.com/leadership-journal/journald/internal/nats/natsconn"
)

// ErrUnconfirmable is the error of [Log.ConfirmedInfo] for a replicated journal
// on external servers, without [Options.SystemCredentials].
var ErrUnconfirmable = errors.New("NATS servers tell only the system account whom they follow; set nats.systemCredentials")

var errNoMajority = errors.New("no majority follows the server that has answered")

// ConfirmedInfo is like [Log.Info], but its result has every append that was
// acknowledged before the call. It retries until ctx ends.
//
// A leader that is cut off answers for up to 20 s, while its successor stores
// records. So ConfirmedInfo first asks the replicas for their leader, and accepts
// only an answer of the one that a majority names. A newer leader needs a
// majority too, and one replica of both would have named it. This is Raft's
// ReadIndex (Ongaro's thesis, section 6.4).
func (l *Log) ConfirmedInfo(ctx context.Context) (Info, error) {
	err := errNoMajority
	for range retry.Backoff(ctx, minRetryWait, maxRetryWait) {
		var leader string
		group := *l.raftGroup.Load()
		if group != "" && l.system == nil {
			return Info{}, ErrUnconfirmable
		}
		if group != "" {
			if leader, err = l.leaderOfMajority(ctx, group); err != nil && !isTemporary(err) {
				break
			}
		}

		// Info also notes the group, which changes when a stream gets replicas.
		var info Info
		if info, err = l.Info(ctx); err != nil {
			break
		}
		if group == *l.raftGroup.Load() && (group == "" || leader == natsconn.PeerID(info.Leader)) {
			info.MajorityAge = 0
			return info, nil
		}
		err = errNoMajority
	}
	return Info{}, fmt.Errorf("confirm the end of the journal: %w", err)
}

// BestInfo is [Log.ConfirmedInfo] if that is possible, and else [Log.Info].
func (l *Log) BestInfo(ctx context.Context) (Info, error) {
	info, err := l.ConfirmedInfo(ctx)
	if errors.Is(err, ErrUnconfirmable) {
		return l.Info(ctx)
	}
	return info, err
}

// leaderOfMajority returns the peer id of the leader that a majority of a Raft
// group follows, or "" if they don't agree.
func (l *Log) leaderOfMajority(ctx context.Context, group string) (leader string, err error) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()

	followers := map[string]int{}
	var answers, majority int
	err = natsconn.AskRaft(ctx, l.system, l.account, group, func(s natsconn.RaftState) bool {
		if s.Majority == 0 {
			return false // it has no replica
		}
		answers++
		majority = max(majority, s.Majority)
		if followers[s.Leader]++; followers[s.Leader] >= majority {
			leader = s.Leader
			return true
		}
		return answers == 2*majority-1
	})
	return leader, err
}

// noteRaftGroup records the name of the stream's Raft group, or "" if it has a
// single replica.
func (l *Log) noteRaftGroup(info *jetstream.StreamInfo) {
	var group string
	if info.Cluster != nil && len(info.Cluster.Replicas) > 0 {
		group = info.Cluster.RaftGroup
	}
	l.raftGroup.Store(&group)
}

// majorityAge returns the time since the stream's leader last heard a majority.
func majorityAge(cluster *jetstream.ClusterInfo) time.Duration {
	ages := []time.Duration{0} // the leader hears itself
	for _, replica := range cluster.Replicas {
		if replica.Active == 0 { // never heard
			replica.Active = time.Hour
		}
		ages = append(ages, replica.Active)
	}
	slices.Sort(ages)
	return ages[len(ages)/2]
}

// useSystemAccount keeps a connection of the system account for ConfirmedInfo,
// and finds the name of the journal's own account.
func (l *Log) useSystemAccount(ctx context.Context, system *nats.Conn) error {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	var answer struct{ Data struct{ Account string } }
	m, err := l.nc.RequestWithContext(ctx, "$SYS.REQ.USER.INFO", nil)
	if err == nil {
		err = json.Unmarshal(m.Data, &answer)
	}
	if err != nil {
		return fmt.Errorf("ask for the journal's NATS account: %w", err)
	}
	l.system, l.account = system, answer.Data.Account
	return nil
}
