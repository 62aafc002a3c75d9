package view_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// testJournal appends events to a journal and applies them to a view.
type testJournal struct {
	t        *testing.T
	view     *view.View
	now      time.Time
	sequence uint64
}

func newTestJournal(t *testing.T) *testJournal { return newTestJournalWithRules(t, view.Rules) }

func newTestJournalWithRules(t *testing.T, rules int) *testJournal {
	f := &testJournal{t: t, view: view.New(), now: epoch}
	f.append("_", "", "projector/p", &journal.Takeover{Instance: "p", Rules: rules})
	return f
}

func (f *testJournal) append(group, component, source string, data journal.Data) view.Result {
	f.sequence++
	r := newRecord(f.t, f.sequence, f.now, journal.Event{
		ID: fmt.Sprintf("id-%d", f.sequence), Source: source, Group: group, Component: component, Time: f.now, Data: data,
	})
	return f.view.Apply(&r)
}

func (f *testJournal) publish(component string, data journal.Data) view.Result {
	return f.append("g", component, "candidate/k", data)
}

func (f *testJournal) component(name string) *view.Component {
	return f.view.Group("g").Components[name]
}

// The state stays small, even if a broken or hostile service sends events
// without end.
func TestMemoryLimits(t *testing.T) {
	const many = 1100
	name := func(i int) string { return fmt.Sprintf("x-%d", i) }
	for description, c := range map[string]struct {
		send func(f *testJournal, i int)
		kept func(f *testJournal) int
		most int
	}{
		"revoked sessions without a grant": {
			func(f *testJournal, i int) { f.publish("rest", &journal.Revoke{Session: name(i), Reason: "lost"}) },
			func(f *testJournal) int { return len(f.component("rest").Sessions) }, 256,
		},
		"terms that supersede each other": {
			func(f *testJournal, i int) { f.publish("rest", &journal.Grant{Candidate: name(i), Session: name(i)}) },
			func(f *testJournal) int {
				c := f.component("rest")
				return max(len(c.Terms), len(c.Anomalies), len(c.Handover.Stopping), len(c.Handover.Overlaps), len(c.Sessions))
			}, 256,
		},
		"claims that stay in doubt": {
			func(f *testJournal, i int) { f.publish("rest", &journal.Grant{Candidate: "k", Session: name(i)}) },
			func(f *testJournal) int { return len(f.component("rest").Evidence.Claims) }, 64,
		},
		"early confirmations of unknown components": {
			func(f *testJournal, i int) {
				f.publish(name(i), &journal.Confirm{Candidate: "k", Session: "S1", Address: "a", Attempt: 1})
			},
			func(f *testJournal) int { return len(f.view.Group("g").Early) }, 1024,
		},
		"kinds of lock": {
			func(f *testJournal, i int) {
				lock := &journal.Lock{Kind: name(i), Revision: 1}
				f.publish("rest", &journal.Grant{Candidate: "k", Session: "S1", Lock: lock})
			},
			func(f *testJournal) int { return len(f.component("rest").Locks) }, 8,
		},
		"confirmations by other candidates": {
			func(f *testJournal, i int) {
				f.publish("rest", &journal.Grant{Candidate: "k", Session: "S1"})
				f.publish("rest", &journal.Confirm{Candidate: name(i), Session: "S1", Address: "a", Attempt: 1})
			},
			func(f *testJournal) int { return len(f.component("rest").Term.Attempts) }, 8,
		},
		"late confirmations": {
			func(f *testJournal, i int) {
				f.publish("rest", &journal.Grant{Candidate: "k", Session: "S1"})
				f.publish("rest", &journal.Revoke{Session: "S1", Reason: "lost"})
				f.publish("rest", &journal.Confirm{Candidate: "k", Session: "S1", Address: "a", Attempt: uint64(i + 1)})
			},
			func(f *testJournal) int { return len(f.component("rest").Anomalies) }, 32,
		},
		"components without state": {
			func(f *testJournal, i int) {
				f.publish(name(i), &journal.Ready{Session: "S1", Ready: true})
				f.publish(name(i), &journal.Confirm{Candidate: "k", Session: "S1", Address: "a", Attempt: 1})
				f.append("g", name(i), "observer/o", &journal.Watch{Target: "cm", Revision: 1})
			},
			func(f *testJournal) int { return len(f.view.Group("g").Components) }, 0,
		},
		"candidates that never join": {
			func(f *testJournal, i int) {
				f.publish("", &journal.Health{Candidate: name(i), Incarnation: "1", Check: "disk", Status: "pass", Run: 1})
			},
			func(f *testJournal) int { return len(f.view.Group("g").Candidates) }, 1024,
		},
		"candidates that join and leave": {
			func(f *testJournal, i int) {
				f.publish("", &journal.Join{Candidate: name(i), Incarnation: "1", Components: []string{"rest"}})
				f.publish("", &journal.Leave{Candidate: name(i), Incarnation: "1"})
			},
			func(f *testJournal) int { return len(f.view.Group("g").Candidates) }, 1024,
		},
		"health checks": {
			func(f *testJournal, i int) {
				f.publish("", &journal.Health{Candidate: "k", Incarnation: "1", Check: name(i), Status: "pass", Run: 1})
			},
			func(f *testJournal) int { return len(f.view.Group("g").Candidates["k"].Early[0].Checks) }, 64,
		},
		"incarnations": {
			func(f *testJournal, i int) {
				f.publish("", &journal.Join{Candidate: "k", Incarnation: name(i), Components: []string{"rest"}})
				f.publish("", &journal.Health{Candidate: "k", Incarnation: "early" + name(i), Check: "disk", Status: "pass", Run: 1})
			},
			func(f *testJournal) int {
				k := f.view.Group("g").Candidates["k"]
				return max(len(k.Replaced), len(k.Early), len(f.view.Group("g").Recent))
			}, 64,
		},
	} {
		t.Run(description, func(t *testing.T) {
			f := newTestJournal(t)
			for i := range many {
				c.send(f, i)
			}
			require.Equal(t, c.most, c.kept(f))
			require.NoError(t, f.view.CheckDerived())
			require.Equal(t, f.view.Hash(), restoreCopy(t, f.view).Hash())
		})
	}
}

// A component or group has at most one timer.
func TestTimerLimit(t *testing.T) {
	f := newTestJournal(t)
	f.append("g", "", "operator/alice", &journal.Exclude{Candidate: "k", Until: f.now.AddDate(1, 0, 0), Order: newOrder()})
	for i := range 500 {
		f.now = f.now.Add(time.Second)
		f.publish("rest", &journal.Grant{Candidate: "k", Session: fmt.Sprintf("S%d", i)})
		f.append("g", "", "operator/alice", &journal.Exclude{Candidate: "k", Until: f.now.AddDate(1, 0, 0), Order: newOrder()})
		f.view.Decide(f.now, view.Liveness{}, neverBusy)
		require.LessOrEqual(t, f.view.Timers(), 2)
	}
}

// Candidates that have joined, lead or are excluded are kept, however many
// others report.
func TestAbsentCandidateLimit(t *testing.T) {
	f := newTestJournal(t)
	f.publish("", &journal.Join{Candidate: "part", Incarnation: "1", Components: []string{"rest"}})
	f.publish("", &journal.Join{Candidate: "leader", Incarnation: "1", Components: []string{"rest"}})
	f.publish("rest", &journal.Grant{Candidate: "leader", Session: "S1"})
	f.publish("", &journal.Leave{Candidate: "leader", Incarnation: "1"})
	f.append("g", "", "operator/alice", &journal.Exclude{Candidate: "excluded", Order: newOrder()})
	for i := range 1100 {
		f.publish("", &journal.Health{Candidate: fmt.Sprintf("x-%d", i), Incarnation: "1", Check: "disk", Status: "pass", Run: 1})
	}
	all := f.view.Group("g").Candidates
	require.Contains(t, all, "part")
	require.Contains(t, all, "leader")
	require.Contains(t, all, "excluded")
	require.Contains(t, all, "x-1099")
	require.NotContains(t, all, "x-0")
	require.Len(t, all, 1024+1)
}

// Whatever has made a candidate removable, a newcomer evicts the one that a scan of all would find.
func TestTheOldestAbsentCandidateIsEvicted(t *testing.T) {
	f := newTestJournal(t)
	report := func(name string, run int) {
		f.publish("", &journal.Health{Candidate: name, Incarnation: "1", Check: "disk", Status: "pass", Run: uint64(run)})
	}
	for i := range 20 {
		leader := fmt.Sprint("leader", i)
		report(leader, 1)
		f.publish(leader, &journal.Grant{Candidate: leader, Session: "S1"})
		f.publish("", &journal.Join{Candidate: fmt.Sprint("joined", i), Incarnation: "1", Components: []string{"rest"}})
		f.append("g", "", "operator/alice", &journal.Exclude{Candidate: fmt.Sprint("excluded", i), Order: newOrder()})
	}
	g := f.view.Group("g")
	for i := range 3500 {
		oldest, count := g.NextEvicted(), len(g.Candidates)
		report(fmt.Sprint("x", i), 1)
		if oldest != "" {
			require.Nil(t, g.Candidates[oldest], "%s stays at step %d", oldest, i)
			require.Len(t, g.Candidates, count)
		}
		if name := fmt.Sprint("x", i-500); i%7 == 0 && g.Candidates[name] != nil {
			report(name, 2)
		}
		switch n := i / 100; {
		case i%100 != 0 || n < 11 || n >= 20:
		case n == 19: // outdated entries pile up, until the queue is dropped
			for range 1500 {
				f.publish("", &journal.Join{Candidate: "joined0", Incarnation: "1", Components: []string{"rest"}})
			}
		default:
			f.publish(fmt.Sprint("leader", n), &journal.Revoke{Session: "S1", Reason: "lost"})
			f.publish("", &journal.Leave{Candidate: fmt.Sprint("joined", n), Incarnation: "1"})
			f.append("g", "", "operator/alice", &journal.Include{Candidate: fmt.Sprint("excluded", n), Order: newOrder()})
		}
	}
	for _, name := range []string{"leader", "joined", "excluded"} {
		require.Nil(t, g.Candidates[name+"11"], name)
		require.NotNil(t, g.Candidates[name+"10"], name)
	}
}

// A health run queues the components that its candidate leads or may lead, and
// no others.
func TestOnlyAffectedComponentsAreQueued(t *testing.T) {
	f := newTestJournal(t)
	for i := range 300 {
		f.publish(fmt.Sprintf("c-%d", i), &journal.Grant{Candidate: "other", Session: "S1"})
	}
	f.publish("led", &journal.Grant{Candidate: "k", Session: "S1"})
	f.publish("", &journal.Join{Candidate: "k", Incarnation: "1", Components: []string{"may"}})
	health := func(run uint64, status string) []string {
		f.view.Decide(f.now, view.Liveness{}, neverBusy)
		require.Empty(t, f.view.Queued())
		f.publish("", &journal.Health{Candidate: "k", Incarnation: "1", Check: "disk", Status: status, Run: run})
		return f.view.Queued()
	}
	require.Equal(t, []string{"g/led", "g/may"}, health(1, "pass"))
	require.Empty(t, health(2, "pass"), "nothing that decisions read has changed")
	require.Equal(t, []string{"g/led", "g/may"}, health(3, "fail"))
	require.Empty(t, health(4, "fail"))
	require.Equal(t, []string{"g", "g/led", "g/may"}, health(5, "fail"), "now it counts as failing")
}
