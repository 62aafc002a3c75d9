package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/nats/natsserver"
)

// bucketState is what a member sees of a bucket in one step.
type bucketState struct {
	group                                natsserver.Group
	looksStuck, isMemberAway, isHopeless bool
}

func TestWhenAStuckBucketIsReplaced(t *testing.T) {
	const never = -1.0
	for name, c := range map[string]struct {
		state func(second float64) bucketState
		want  float64
	}{
		"a member is away": {
			func(float64) bucketState { return bucketState{looksStuck: true, isMemberAway: true} }, 2,
		},
		"those that are present have no leader, and too few votes": {
			func(s float64) bucketState {
				return bucketState{looksStuck: s >= 1, isMemberAway: true, isHopeless: s >= 1}
			}, 1.5,
		},
		"all are present, so the holders renew first": {
			func(float64) bucketState { return bucketState{looksStuck: true} }, 5,
		},
		"they also do after another election": {
			func(s float64) bucketState {
				return bucketState{group: natsserver.Group{Term: uint64(min(s/3, 1))}, looksStuck: true}
			}, 8,
		},
		"the leader is lost meanwhile, which hides the fault": {
			func(s float64) bucketState { return bucketState{looksStuck: s < 3, isMemberAway: s >= 4} }, 4,
		},
		"the copy only waited for a leader that was lost": {
			func(s float64) bucketState { return bucketState{looksStuck: s < 1.5, isMemberAway: s >= 2} }, never,
		},
		"the copy catches up late": {
			func(s float64) bucketState {
				return bucketState{group: natsserver.Group{Committed: uint64(min(s/3, 1))}, looksStuck: s < 3}
			}, never,
		},
		"the copy makes progress": {
			func(s float64) bucketState {
				return bucketState{group: natsserver.Group{Committed: uint64(s)}, looksStuck: true, isMemberAway: true}
			}, never,
		},
	} {
		var s stuckGroup
		replacedAt := never
		for elapsed := time.Duration(0); elapsed < time.Minute && replacedAt == never; elapsed += rescueInterval {
			now, state := time.Unix(0, 0).Add(elapsed), c.state(elapsed.Seconds())
			s.advance(now, state.group, state.looksStuck)
			if s.isDue(now, state.isMemberAway, state.isHopeless) {
				replacedAt = elapsed.Seconds()
			}
		}
		require.InDelta(t, c.want, replacedAt, 0, name)
	}
}

func TestWhoReplacesABucketWithoutVoters(t *testing.T) {
	for copies, want := range map[string]string{ // of the members a, b and c
		"whole whole down":     "",
		"whole empty down":     "a",
		"empty empty empty":    "", // NATS elects if all vote
		"down paused paused":   "b",
		"whole paused down":    "a", // the paused one may have the longer log
		"empty paused paused":  "b",
		"whole empty paused":   "c",
		"whole whole paused":   "",
		"leader paused paused": "",
		"leader paused down":   "",
	} {
		var present []natsconn.RaftState
		for i, state := range strings.Fields(copies) {
			s := natsconn.RaftState{Server: "abc"[i : i+1], Majority: 2, LastIndex: 7, IsPaused: state == "paused"}
			switch state {
			case "down":
				continue
			case "empty":
				s.LastIndex = 0
			case "leader":
				s.Leader = natsconn.PeerID(s.Server)
			}
			present = append(present, s)
		}
		require.Equal(t, want, rescuer(present, len(present) < 3), copies)
	}
}
