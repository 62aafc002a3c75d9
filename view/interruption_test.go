package view_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// TestNoLeaderWhileUnobserved (rule Interruption) has an election without a
// leader, which can't be observed when the alert would be due.
func TestNoLeaderWhileUnobserved(t *testing.T) {
	v, now := view.New(), epoch
	add := func(group, component string, data journal.Data) {
		require.Equal(t, view.Applied, v.Apply(&journal.Record{Sequence: v.Sequence() + 1, Time: now, Event: journal.Event{
			ID: now.String(), Source: "observer/kubernetes", Group: group, Component: component, Time: now, Data: data,
		}}).Verdict)
	}
	decide := func() []string {
		var names []string
		for _, p := range v.Decide(now, emptyLiveness(), neverBusy) {
			names = append(names, p.Data[0].Kind())
		}
		return names
	}
	add("_", "", &journal.Takeover{Instance: "p", Rules: view.Rules})
	add("g", "scheduler", &journal.Grant{Candidate: "a", Session: "1"})
	add("g", "scheduler", &journal.Confirm{Candidate: "a", Session: "1", Address: "a", Attempt: 1})
	add("g", "scheduler", &journal.Revoke{Session: "1", Reason: "expired"})
	now = now.Add(10 * time.Second)
	lost := now
	add("g", "", &journal.Watch{Target: "kubernetes", Gap: true, Since: lost})
	now = now.Add(time.Minute)
	require.Empty(t, decide())
	g := v.Group("g")
	require.Equal(t, lost, g.UnobservedSince(g.Components["scheduler"]))

	add("g", "", &journal.Watch{Target: "kubernetes", Gap: true, Since: lost, Until: now})
	require.Zero(t, g.UnobservedSince(g.Components["scheduler"]))
	require.Empty(t, decide(), "there may have been a leader until now")
	now = now.Add(time.Minute)
	require.Equal(t, []string{"alert"}, decide())
}

// rule CrashLoop
func TestTermThatMeetsAnInterruptionMakesNoCrashLoop(t *testing.T) {
	for isInterrupted, alerts := range map[bool]int{false: 1, true: 0} {
		v, now := view.New(), epoch
		add := func(component string, data journal.Data) {
			e := journal.Event{Source: "observer/etcd", Group: "g", Component: component, Time: now, Data: data}
			v.Apply(&journal.Record{Sequence: v.Sequence() + 1, Time: now, Event: e})
		}
		lead := func(name string) {
			add("c", &journal.Grant{Candidate: name, Session: name})
			add("c", &journal.Confirm{Candidate: name, Session: name, Address: name, Attempt: 1})
		}
		add("", &journal.Takeover{Instance: "p", Rules: view.Rules})
		for _, name := range []string{"z", "a", "b", "c"} {
			lead(name)
			lastSeen := now.Add(time.Second)
			if name == "c" && isInterrupted {
				now = now.Add(time.Minute)
				add("", &journal.Watch{Target: "etcd", Gap: true, Since: lastSeen})
				add("", &journal.Watch{Target: "etcd", Gap: true, Since: lastSeen, Until: now})
			}
			now = now.Add(25 * time.Second)
			add("c", &journal.Revoke{Session: name, Reason: "expired", End: journal.EndLapsed, Lease: &journal.LeaseEnd{Renewed: lastSeen}})
		}
		lead("d")
		require.Len(t, v.Decide(now.Add(8*time.Second), emptyLiveness(), neverBusy), alerts)
		require.Equal(t, !isInterrupted, v.Component("g", "c").Handover.Failures.IsLoop())
	}
}
