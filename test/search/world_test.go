package search

import (
	"cmp"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/leadership-journal/journald/internal/sim"
	"github.com/leadership-journal/journald/policy"
)

const group = "shop"

// Most of the cost of a schedule is its heartbeats, so the long times of the policy are shorter than by default.
const (
	reportEvery     = 5 * time.Second
	staleAfter      = 30 * time.Second
	holdDown        = 20 * time.Second
	confirmWithin   = 20 * time.Second
	leaderlessAfter = 20 * time.Second
)

// node is a machine. Its health and its exclusion outlast its replica.
type node struct {
	name       string
	isSick     atomic.Bool
	isExcluded bool
	replica    *replica // the newest one, or nil
}

// world plays one schedule.
type world struct {
	*setting
	scheduler
	policy policy.Policy

	components []string
	nodes      []*node
	locks      []*lock
	faults     []fault
	judge      judge
	past       past

	log        sim.Log
	heartbeats *sim.Heartbeats
	target     sim.Target
	instances  []*instance
	active     *instance // has the lease

	calmFrom time.Time // the end of the last act or fault
	progress
}

func newWorld(ctx context.Context, s *setting) *world {
	w := &world{setting: s, policy: policy.Default(), heartbeats: sim.NewHeartbeats(group)}
	w.ctx, w.began, w.wake, w.log.Now = ctx, time.Now(), make(chan struct{}, 1), time.Now
	w.policy.Health.Period, w.policy.Health.StaleAfter = policy.Duration(reportEvery), policy.Duration(staleAfter)
	w.policy.Health.HoldDown, w.policy.ConfirmWithin = policy.Duration(holdDown), policy.Duration(confirmWithin)
	w.policy.LeaderlessAfter = policy.Duration(leaderlessAfter)
	w.policy.Health.MaxYields = cmp.Or(s.maxYields, w.policy.Health.MaxYields)
	if s.clearsOnRevoke {
		w.policy.OnRevoke = policy.Clear
	}
	if s.route.isManaged {
		w.policy.Election = policy.Managed
	}
	for _, name := range []string{"a", "b", "c"} {
		isStarted := func(a act) bool { return a.text == starts(0, name).text }
		if slices.ContainsFunc(s.beginning, isStarted) {
			w.nodes = append(w.nodes, &node{name: name})
		}
	}
	if w.components = []string{"web"}; s.hasTwoLocks {
		w.components = append(w.components, "db")
	}
	for _, component := range w.components {
		w.locks = append(w.locks, &lock{world: w, component: component, revision: firstRevision})
	}
	for _, kind := range s.faults {
		w.faults = append(w.faults, kind(w)...)
	}
	w.judge = judge{world: w, terms: map[string]*term{}, shown: map[*lock]*term{}, newest: map[*lock]*term{}}
	return w
}

func (w *world) node(name string) *node {
	i := slices.IndexFunc(w.nodes, func(n *node) bool { return n.name == name })
	if i < 0 {
		panic(w.setting.String() + " names " + name + ", but its beginning must start each replica, and there are only a, b and c")
	}
	return w.nodes[i]
}

func (w *world) lock(component string) *lock {
	return w.locks[slices.Index(w.components, component)]
}

func (w *world) perform(acts []act) {
	if len(acts) == 0 {
		return
	}
	w.disturbFor(acts[0].pause)
	next := &step{kind: scripted, text: acts[0].text, run: func() {
		w.disturbFor(0)
		acts[0].do(w)
		w.perform(acts[1:])
	}}
	w.after(acts[0].pause+offBeat, &step{run: func() {
		w.isSearching = len(acts) <= len(w.acts)
		w.add(next)
	}})
}

// disturbFor notes an act or a fault, whose effect lasts for some time.
func (w *world) disturbFor(d time.Duration) {
	w.round.hasChanged = true
	w.calmFrom = later(w.calmFrom, time.Now().Add(d))
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
