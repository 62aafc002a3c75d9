package view_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// The time of a failed push is kept until a push succeeds. With the wait it
// gives the time of the next attempt.
func TestPushFailureTime(t *testing.T) {
	f := newTestJournal(t)
	f.append("g", "", "projector/p", &journal.Policy{
		Policy: defaultPolicy(), Order: newOrder(), Decision: &journal.Decision{Projector: 1}, Targets: &[]journal.Target{{Name: "cm", Kind: "k8s/configmap"}},
	})
	f.publish("rest", &journal.Grant{Candidate: "jm-1", Session: "S1"})
	f.publish("rest", &journal.Confirm{Candidate: "jm-1", Session: "S1", Address: "a", Attempt: 1})
	attempt := 0
	push := func(outcome, why string) *view.Target {
		attempt++
		f.now = f.now.Add(time.Minute)
		p := &journal.Push{
			Target: "cm", Intent: f.component("rest").Intent.Sequence, Attempt: attempt, Outcome: outcome, Error: why, Revision: 9,
			Decision: journal.Decision{Projector: 1, Basis: f.view.Group("g").Version},
		}
		if outcome != journal.OK && outcome != journal.Superseded {
			p.RetryAfter = policy.Duration(time.Second)
		}
		require.NotEqual(t, view.Void, f.append("g", "rest", "projector/p", p).Verdict)
		return f.component("rest").Targets["cm"]
	}
	for _, outcome := range []string{journal.Failed, journal.Unknown, journal.Superseded} {
		require.Equal(t, f.now.Add(time.Minute), push(outcome, "no").FailedAt, outcome)
	}
	require.Zero(t, push(journal.OK, "").FailedAt)
	push(journal.Failed, "no")
	f.append("g", "rest", "observer/o", &journal.Watch{
		Target: "cm", Revision: 10, Sequence: 4, Entry: &journal.LeaderInfo{Session: "S1", Address: "a"},
	})
	target := f.component("rest").Targets["cm"]
	require.Equal(t, view.InSync, target.State)
	require.Empty(t, target.Error)
	require.Zero(t, target.FailedAt, "it was seen to be right")
}

// An entry with other properties is a drift (rule Drift). One without
// properties is not: its layout may not store them.
func TestEditedPropertiesAreDrift(t *testing.T) {
	f := newTestJournal(t)
	f.append("g", "", "operator/alice", &journal.Policy{
		Policy: defaultPolicy(), Order: newOrder(), Targets: &[]journal.Target{{Name: "cm", Kind: "k8s/configmap"}},
	})
	f.publish("rest", &journal.Grant{Candidate: "k", Session: "S1"})
	f.publish("rest", &journal.Confirm{Candidate: "k", Session: "S1", Address: "a", Properties: map[string]string{"zone": "x"}, Attempt: 1})
	intent := f.component("rest").Intent.Sequence
	f.append("g", "rest", "projector/p", &journal.Push{
		Target: "cm", Intent: intent, Attempt: 1, Outcome: journal.OK, Revision: 5, Decision: journal.Decision{Projector: 1},
	})
	for revision, properties := range []map[string]string{{"zone": "x"}, nil, {"zone": "y"}} {
		f.append("g", "rest", "observer/o", &journal.Watch{
			Target: "cm", Revision: uint64(10 + revision), Sequence: intent, Entry: &journal.LeaderInfo{Session: "S1", Address: "a", Properties: properties},
		})
		require.Equal(t, properties["zone"] == "y", f.component("rest").Targets["cm"].Due, "%v", properties)
	}
}

// rule Observation
func TestServicesWatchWithoutASequence(t *testing.T) {
	for lines, drifts := range map[string]int{
		seesLeader + "by=candidate/a":    0,
		seesLeader + "by=observer/http":  0,
		seesOther + "by=candidate/a":     1,
		seesLeader + "by=observer/p/k8s": 1, // somebody has removed the fence
		seesLeader + "by=candidate/a; " + seesLeader + "by=observer/p/k8s revision=6": 1,
		"takeover 9; " + seesLeader + "by=candidate/a":                                1,
	} {
		require.Equal(t, drifts, playScript(t, isShown+"push cm ok; "+lines).web().Targets["cm"].DriftTotal, lines)
	}
}
