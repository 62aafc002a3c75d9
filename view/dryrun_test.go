package view_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// A dry run does not change the view or its queue, and its verdict is that of
// the real event.
func TestDryRunChangesNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := newGenerator(t)
		for range g.length(25) {
			g.step()
			e := journal.Event{ID: fmt.Sprint("order-", len(g.records)), Source: "operator/alice", Group: g.group()}
			e.Data = g.order(g.pick("order", "transfer", "exclude", "include", "pause", "resume"), &e)
			before, hash, touched, timers := stateOf(t, g.view), g.view.Hash(), g.view.Queued(), g.view.Timers()
			r, err := g.view.DryRun(&e, g.now, g.live)
			require.NoError(t, err)
			short, err := g.view.DryRunAsIfLarge(&e, g.now, g.live)
			require.NoError(t, err)
			require.Equal(t, []any{r.Verdict, r.Reason}, []any{short.Verdict, short.Reason})
			if !slices.ContainsFunc(r.Decided, func(p view.Proposal) bool { return p.Component != e.Component }) {
				require.Equal(t, r.Prospects, short.Prospects)
			}
			require.Equal(t, hash, g.view.Hash())
			require.Equal(t, before, stateOf(t, g.view))
			require.Equal(t, touched, g.view.Queued())
			require.Equal(t, timers, g.view.Timers())
			require.NoError(t, g.view.CheckDerived())
			if _, result := g.add(e); r.Verdict != result.Verdict || r.Reason != result.Reason {
				require.Fail(t, "the order fared otherwise", "%s %q, rehearsed as %s %q", result.Verdict, result.Reason, r.Verdict, r.Reason)
			}
		}
	})
}

func TestDryRunOfATransferDoesNotGrowWithItsGroup(t *testing.T) {
	allocations := func(components int) float64 {
		v, l := view.New(), newRecordBuilder([]journal.Target{})
		l.join(components)
		l.grant(0, 0)
		for i := range l.records {
			v.Apply(&l.records[i])
		}
		e := journal.Event{ID: "1", Source: "operator/alice", Group: "g", Component: l.component(0), Data: &journal.Transfer{Order: newOrder()}}
		return testing.AllocsPerRun(3, func() {
			r, err := v.DryRun(&e, v.Time(), view.Liveness{})
			require.NoError(t, err)
			require.Equal(t, l.candidate(1), r.Prospects[0].Next)
		})
	}
	require.Less(t, allocations(1000), 2*allocations(40))
}

// A candidate that does not lead is fit exactly if it has no obstacles.
func TestObstaclesMatchFitness(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := newGenerator(t)
		for range g.length(150) {
			g.step()
			for _, group := range g.view.Groups() {
				for _, c := range group.Components {
					requireObstaclesMatchFitness(t, g, group, c)
				}
			}
		}
	})
}

func requireObstaclesMatchFitness(t *rapid.T, g *generator, group *view.Group, c *view.Component) {
	for _, k := range group.Candidates {
		if c.Term != nil && c.Term.Candidate == k.Name {
			continue
		}
		obstacles := group.Obstacles(c, k, g.now, emptyLiveness())
		require.Equal(t, g.view.Fit(group.Name, c.Name, k.Name, g.now), len(obstacles) == 0, "%s: %v", k.Name, obstacles)
	}
}

// dryRunTest is a view with the clock and helpers of these tests.
type dryRunTest struct {
	t    *testing.T
	view *view.View
	now  time.Time
}

func newDryRunTest(t *testing.T, change func(*policy.Policy)) *dryRunTest {
	s := &dryRunTest{t, view.New(), epoch}
	s.append("projector/p", "_", &journal.Takeover{Instance: "p", Rules: view.Rules})
	p := defaultPolicy()
	change(&p)
	s.append("operator/alice", "g", &journal.Policy{Policy: p, Order: newOrder()})
	return s
}

func (s *dryRunTest) append(source, about string, data journal.Data) view.Verdict {
	s.t.Helper()
	e := s.event(source, about, data)
	r := newRecord(s.t, s.view.Sequence()+1, s.now, e)
	require.NoError(s.t, r.Err)
	return s.view.Apply(&r).Verdict
}

func (s *dryRunTest) event(source, about string, data journal.Data) journal.Event {
	group, component, _ := strings.Cut(about, "/")
	return journal.Event{
		ID: fmt.Sprint(s.view.Sequence() + 1), Source: source, Group: group, Component: component, Time: s.now, Data: data,
	}
}

func (s *dryRunTest) join(name string, priority int) {
	s.append("candidate/"+name, "g", &journal.Join{Candidate: name, Incarnation: "1", Components: []string{"a"}, Priority: priority})
}

func (s *dryRunTest) health(name, status string, run uint64) {
	s.append("candidate/"+name, "g", &journal.Health{Candidate: name, Incarnation: "1", Check: "disk", Status: status, Reason: "full", Run: run})
}

func (s *dryRunTest) dryRun(about string, data journal.Data) *view.DryRun {
	s.t.Helper()
	e := s.event("operator/alice", about, data)
	r, err := s.view.DryRun(&e, s.now, emptyLiveness())
	require.NoError(s.t, err)
	return r
}

// eligibilityText returns each candidate with its obstacles.
func eligibilityText(p *view.Outcome) (all []string) {
	for _, c := range p.Chances {
		words := []string{c.Candidate}
		for _, o := range c.Obstacles {
			words = append(words, o.Name)
		}
		all = append(all, strings.Join(words, " "))
	}
	return all
}

func TestDryRunTransfer(t *testing.T) {
	s := newDryRunTest(t, func(*policy.Policy) {})
	for i, name := range []string{"k1", "k2", "k3", "k4", "k5", "k6"} {
		s.join(name, i%2)
	}
	for _, name := range []string{"k1", "k2", "k3", "k4", "k5"} {
		s.health(name, "pass", 1)
	}
	s.append("candidate/k1", "g/a", &journal.Grant{Candidate: "k1", Session: "S1"})
	s.append("operator/alice", "g", &journal.Exclude{Candidate: "k3", Until: s.now.Add(time.Hour), Order: newOrder()})
	s.health("k5", "fail", 2)

	best := s.dryRun("g/a", &journal.Transfer{Order: newOrder()})
	require.Equal(t, view.Applied, best.Verdict)
	require.Len(t, best.Decided, 1)
	require.Equal(t, "k2", best.Decided[0].Data[0].(*journal.Yield).To)
	require.Len(t, best.Prospects, 1)
	p := best.Prospects[0]
	require.Equal(t, "k1", p.Holder)
	require.Equal(t, "k2", p.Next)
	require.Equal(t, []string{"k2", "k4", "k1 leads", "k3 excluded", "k5 last-run-failed", "k6 unknown"}, eligibilityText(&p))
	require.Equal(t, s.now.Add(time.Hour), p.Chances[3].Obstacles[0].Until)
	require.Equal(t, "disk failed 1 times in a row: full", p.Chances[4].Obstacles[0].Detail)

	refused := s.dryRun("g/a", &journal.Transfer{To: "k5", Order: newOrder()})
	require.Equal(t, view.Invalid, refused.Verdict)
	require.Contains(t, refused.Reason, "not fit")
	require.Empty(t, refused.Decided)
	require.Equal(t, "k1", refused.Prospects[0].Next)
	forced := s.dryRun("g/a", &journal.Transfer{To: "k6", Force: true, Order: newOrder()})
	require.Equal(t, "k6", forced.Prospects[0].Next)
	require.Equal(t, view.Invalid, s.dryRun("nowhere/a", &journal.Transfer{Order: newOrder()}).Verdict)
}

// A resume and an include lead to decisions that were suspended: a yield and an
// election.
func TestDryRunOfLaterDecisions(t *testing.T) {
	s := newDryRunTest(t, func(*policy.Policy) {})
	s.join("k1", 0)
	s.join("k2", 0)
	s.health("k2", "pass", 1)
	s.append("candidate/k1", "g/a", &journal.Grant{Candidate: "k1", Session: "S1"})
	s.append("operator/alice", "g", &journal.Pause{Order: newOrder()})
	for run := range uint64(3) {
		s.health("k1", "fail", run+1)
	}
	resumed := s.dryRun("g", &journal.Resume{Order: newOrder()})
	require.Len(t, resumed.Decided, 1)
	require.Equal(t, view.Outcome{Component: "a", Holder: "k1", Next: "k2", Chances: resumed.Prospects[0].Chances}, resumed.Prospects[0])
	require.Equal(t, []string{"k2", "k1 leads fail"}, eligibilityText(&resumed.Prospects[0]))

	m := newDryRunTest(t, func(p *policy.Policy) { p.Election = policy.Managed })
	m.append("operator/alice", "g", &journal.Exclude{Candidate: "k1", Order: newOrder()})
	m.join("k1", 0)
	included := m.dryRun("g", &journal.Include{Candidate: "k1", Order: newOrder()})
	require.Equal(t, "k1", included.Decided[0].Data[0].(*journal.Grant).Candidate)
	require.Equal(t, "k1", included.Prospects[0].Next)
	require.Empty(t, included.Prospects[0].Holder)
}

func TestObstacles(t *testing.T) {
	s := newDryRunTest(t, func(p *policy.Policy) { p.Election = policy.Managed })
	s.join("k1", 0)
	s.health("k1", "pass", 1)
	g := s.view.Group("g")
	c, k := g.Components["a"], g.Candidates["k1"]
	require.Empty(t, g.Obstacles(c, k, s.now, emptyLiveness()))
	live := emptyLiveness()
	live.Lapsed[view.Holder{Group: "g", Candidate: "k1", Incarnation: "1"}] = s.now
	require.Equal(t, "lapsed", g.Obstacles(c, k, s.now, live)[0].Name)

	s.applyDecision() // the election
	require.Equal(t, []string{"leads"}, s.obstacles("k1"))
}

// The obstacles of a former holder end after their timeouts.
func TestObstaclesExpire(t *testing.T) {
	s := newDryRunTest(t, func(*policy.Policy) {})
	for _, name := range []string{"k1", "k2", "k3"} {
		s.join(name, 0)
		s.health(name, "pass", 1)
	}
	s.append("candidate/k1", "g/a", &journal.Grant{Candidate: "k1", Session: "S1"})
	s.append("operator/alice", "g/a", &journal.Transfer{Order: newOrder()})
	s.applyDecision() // to tell it
	s.append("candidate/k1", "g/a", &journal.Revoke{Session: "S1", Reason: "yielded"})
	s.append("candidate/k2", "g/a", &journal.Grant{Candidate: "k2", Session: "S2"})
	rules := s.view.Group("g").Policy
	require.Equal(t, []string{"held-down until " + formatAfter(s.now, rules.Health.HoldDown)}, s.obstacles("k1"))
	s.append("candidate/k3", "g/a", &journal.Grant{Candidate: "k3", Session: "S3"})
	require.Equal(t, []string{"stopping until " + formatAfter(s.now, rules.Lease.ReleaseWithin+rules.Lease.Duration)}, s.obstacles("k2"))
	s.now = s.now.Add(time.Duration(max(rules.Health.HoldDown, rules.Lease.ReleaseWithin+rules.Lease.Duration)))
	require.Empty(t, s.obstacles("k1"))
	require.Empty(t, s.obstacles("k2"))
}

func formatAfter(at time.Time, d policy.Duration) string {
	return at.Add(time.Duration(d)).Format(time.RFC3339)
}

// applyDecision applies the first decision that is due.
func (s *dryRunTest) applyDecision() {
	s.t.Helper()
	all := s.view.Decide(s.now, emptyLiveness(), neverBusy)
	require.NotEmpty(s.t, all)
	for _, e := range all[0].Events("projector/p", 1, s.now) {
		r := newRecord(s.t, s.view.Sequence()+1, s.now, e)
		require.Equal(s.t, view.Applied, s.view.Apply(&r).Verdict)
	}
}

// obstacles returns a candidate's obstacles with the times at which they end.
func (s *dryRunTest) obstacles(name string) (all []string) {
	g := s.view.Group("g")
	for _, o := range g.Obstacles(g.Components["a"], g.Candidates[name], s.now, emptyLiveness()) {
		if o.Until.IsZero() {
			all = append(all, o.Name)
		} else {
			all = append(all, o.Name+" until "+o.Until.Format(time.RFC3339))
		}
	}
	return all
}
