//go:build !race

package why

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv/scenariotest"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// After journald's own outage, the first grant may reach a candidate that has no
// lease yet. That term is no end of the downtime.
func TestOutageOfJournald(t *testing.T) {
	v, began := view.New(), time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	var records []journal.Record
	add := func(sent, stored int, source, group, component string, data journal.Data) {
		records = append(records, journal.Record{Sequence: v.Sequence() + 1, Time: began.Add(time.Duration(stored) * time.Second), Event: journal.Event{
			ID: fmt.Sprint(v.Sequence()), Source: source, Group: group, Component: component, Time: began.Add(time.Duration(sent) * time.Second), Data: data,
		}})
		require.Equal(t, view.Applied, v.Apply(&records[len(records)-1]).Verdict)
	}
	decision := func() *journal.Decision {
		epoch, _ := v.Projector()
		return &journal.Decision{Projector: epoch, Basis: v.Group("g").Version, Cause: []uint64{v.Sequence()}}
	}
	const p, a = "projector/p", "candidate/a"
	rules := policy.Default()
	rules.Election = policy.Managed
	add(0, 0, p, "_", "", &journal.Takeover{Instance: "p", Rules: view.Rules})
	add(0, 0, "operator/o", "g", "", &journal.Policy{Policy: rules})
	add(0, 0, a, "g", "", &journal.Join{Candidate: "a", Incarnation: "1", Components: []string{"c"}})
	add(0, 0, p, "g", "c", &journal.Grant{Candidate: "a", Session: "0", Decision: decision()})
	add(0, 0, a, "g", "c", &journal.Confirm{Candidate: "a", Session: "0", Address: "a", Attempt: 1})
	add(30, 30, p, "_", "", &journal.Takeover{Instance: "p", Rules: view.Rules})
	for i, stopped := range []int{13, 30} {
		add(stopped, 30, a, "g", "c", &journal.Release{Session: fmt.Sprint(i), Reason: "lost"})
		add(30, 30, p, "g", "c", &journal.Revoke{Session: fmt.Sprint(i), Reason: "released", Decision: decision()})
		add(30, 30, p, "g", "c", &journal.Grant{Candidate: "a", Session: fmt.Sprint(i + 1), Decision: decision()})
	}
	add(30, 30, a, "g", "c", &journal.Confirm{Candidate: "a", Session: "2", Address: "a", Attempt: 1})

	require.Equal(t, "a has led since 00:00:30 UTC. a lost its lease at 00:00:13 UTC. "+
		"A term of a followed, which ended before its work began. Nobody led for 17 s. journald itself was unavailable until 00:00:30 UTC.",
		explainFor(t, records, "c", "").Summary())
}

func TestDeadStandbyIsNotAble(t *testing.T) {
	f := NewFold("g", "rest")
	for _, r := range scenariotest.Text(t, "name: x\n"+managed(withLeader)) {
		f.Add(&r)
	}
	began := f.view.Time()
	standby := view.Holder{Group: "g", Candidate: "jm-2", Incarnation: f.view.Group("g").Candidates["jm-2"].Incarnation}
	f.inquiry.Now = began.Add(time.Minute)
	for want, live := range map[string]view.Liveness{
		"jm-2 has stopped renewing":                  {Lapsed: map[view.Holder]time.Time{standby: began}},
		"It is not known whether jm-2 can take over": {Proven: func(view.Holder) time.Time { return began }}, // on a standby instance
		"jm-2 is a standby that can take over":       {Proven: func(view.Holder) time.Time { return f.inquiry.Now }},
	} {
		f.inquiry.Liveness = live
		answer, err := f.ExplainNot("jm-2", f.inquiry.Now)
		require.NoError(t, err)
		require.Contains(t, answer.Points[0].Says, want)
	}
}

func TestLackOfChecksDoesNotHideTheCause(t *testing.T) {
	records := scenariotest.Text(t, `name: x
policy: {election: managed}
steps:
  - pause: {actor: bob, reason: upgrade}
  - join: {candidate: a, incarnation: 1, components: [rest]}
`)
	require.Equal(t, "Only the pause keeps a from being elected.", explainFor(t, records, "rest", "a").Points[0].Says)
}
