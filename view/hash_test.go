package view_test

import (
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// The hash does not depend on when it was computed before.
func TestHashCache(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := newGenerator(t)
		every := rapid.IntRange(1, 10).Draw(t, "every")
		for n := range g.length(120) {
			g.step()
			if n%every == 0 {
				require.Equal(t, restoreCopy(t, g.view).Hash(), g.view.Hash(), "after record %d", g.view.Sequence())
			}
		}
		require.Equal(t, restoreCopy(t, g.view).Hash(), g.view.Hash())
	})
}

// A pass may change a term while the candidate's health state stays the same.
func TestHashAfterPassEndsHold(t *testing.T) {
	f := newTestJournal(t)
	pass := func(run uint64) {
		f.publish("", &journal.Health{Candidate: "k", Incarnation: "1", Check: "disk", Status: "pass", Run: run})
	}
	f.publish("", &journal.Join{Candidate: "k", Incarnation: "1", Components: []string{"rest"}})
	f.publish("rest", &journal.Grant{Candidate: "k", Session: "S1"})
	pass(1)
	epoch, _ := f.view.Projector()
	f.append("g", "rest", "projector/p", &journal.Hold{
		Session: "S1", Reason: "rate", Decision: journal.Decision{Projector: epoch, Basis: f.view.Group("g").Version},
	})
	require.NotZero(t, f.component("rest").Term.Held)
	before := f.view.Hash()
	pass(2)
	require.Zero(t, f.component("rest").Term.Held)
	require.NotEqual(t, before, f.view.Hash())
	require.Equal(t, restoreCopy(t, f.view).Hash(), f.view.Hash())
}

// Views with different states have different hashes.
func TestHashCoversState(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		g := newGenerator(t)
		before, hash := stateOf(t, g.view), g.view.Hash()
		for range g.length(60) {
			g.step()
			after := stateOf(t, g.view)
			require.Equal(t, before == after, hash == g.view.Hash(), "record %d", g.view.Sequence())
			before, hash = after, g.view.Hash()
		}
	})
}

func TestConcurrentHash(t *testing.T) {
	v := populatedView(t, view.Rules)
	want := restoreCopy(t, v).Hash()
	var all sync.WaitGroup
	hashes := make([]string, 8)
	for i := range hashes {
		all.Go(func() { hashes[i] = v.Hash() })
	}
	all.Wait()
	for _, hash := range hashes {
		require.Equal(t, want, hash)
	}
}

// BenchmarkHash measures the hash of a view with 100,000 components in one
// group after a thousand have changed, and how many times faster it is than
// hashing all of them.
func BenchmarkHash(b *testing.B) {
	const components, changed = 100_000, 1000
	v, l := view.New(), newRecordBuilder([]journal.Target{})
	for i := range components {
		l.grant(i, 0)
		l.confirm(i, 0, 1)
	}
	apply := func() {
		for i := range l.records {
			v.Apply(&l.records[i])
		}
		l.records = l.records[:0]
	}
	apply()
	v.Hash()
	round := uint64(1)
	for b.Loop() {
		b.StopTimer()
		round++
		for i := range changed {
			l.confirm(i*(components/changed), 0, round)
		}
		apply()
		b.StartTimer()
		v.Hash()
	}
	fresh := restoreCopy(b, v)
	began := time.Now()
	fresh.Hash()
	b.ReportMetric(time.Since(began).Seconds()/(b.Elapsed().Seconds()/float64(b.N)), "times-faster-than-all")
}
