//go:build servers

package clients_test

import (
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	coordination "k8s.io/api/coordination/v1"

	"github.com/leadership-journal/journald/test/testenv/wait"
)

// BenchmarkHandover times a transfer, from the operator's request to the first step of the successor.
// The group is managed, except for kube, whose successor must then win the Lease.
func BenchmarkHandover(b *testing.B) {
	// A leader that has yielded may take over again only after its hold-down.
	const holdDown = `health: {holdDown: 100ms}, `
	turn := func(s *scene, from, to *replica) time.Duration {
		starts := s.work.startsOf(to.name)
		ordered := s.transfer(to)
		s.awaitLeader(to)
		from.stops()
		return s.work.firstStepsOf(to.name)[starts].heard.Sub(ordered)
	}
	c := &comparison{B: b}
	for _, k := range workers(b) {
		if k.plays(campaign) {
			c.time(k, campaign, group+`policy: {election: managed, `+holdDown+times+`}}]`, turn)
		}
	}
	c.time(kubeKind(b), report, strings.Replace(external, "policy: {", "policy: {"+holdDown, 1), turn)
}

// BenchmarkPublishedAddress times a won lock, from the worker's news of it until a watcher of the target sees the address.
func BenchmarkPublishedAddress(b *testing.B) {
	c := &comparison{B: b}
	for _, k := range workers(b) {
		c.time(k, report, external, func(s *scene, from, to *replica) time.Duration {
			from.lose()
			s.await("vacant")
			wait.Until(s.t, to.name+" contends", func() bool { return to.count("Contending") > s.work.startsOf(to.name) })
			revision := s.lock.take(to.name).Revision

			won := time.Now()
			to.tell("win", revision)
			return s.published(to).Sub(won)
		})
	}
	c.time(kubeKind(b), report, external, func(s *scene, from, to *replica) time.Duration {
		starts := s.work.startsOf(to.name)
		from.signal(syscall.SIGTERM)
		published := s.published(to)
		return published.Sub(s.work.firstStepsOf(to.name)[starts].at) // it begins its work when it has won
	})
}

// published returns the time at which the target shows a new leader.
func (s *scene) published(r *replica) time.Time {
	for shown := ""; shown != r.name; {
		shown = holderOf(wait.Receive(s.t, "the target changes", s.target.ResultChan()).Object.(*coordination.Lease))
	}
	seen := time.Now()
	s.awaitLeader(r)
	return seen
}

// comparison reports the median of each client, and its ratio to that of Go, which runs first.
type comparison struct {
	*testing.B
	ofGo time.Duration
}

// time lets two workers of a client take turns.
func (c *comparison) time(k clientKind, p part, config string, turn func(s *scene, from, to *replica) time.Duration) {
	c.Run(k.name, func(b *testing.B) {
		s := newScene(b, k, config)
		from, to := s.twoWorkers(p)
		var took []time.Duration
		for b.Loop() {
			took = append(took, turn(s, from, to))
			if k.leadsOnce {
				wait.Until(b, from.name+" ends", from.hasEnded.Load)
				from = s.joinAs(from.name)
			}
			from, to = to, from
		}
		slices.Sort(took)
		median := took[len(took)/2]
		if k.name == "Go" {
			c.ofGo = median
		}
		require.NotZero(b, c.ofGo, "run the baseline Go too")
		b.ReportMetric(0, "ns/op")
		b.ReportMetric(median.Seconds()*1000, "median-ms")
		b.ReportMetric(float64(median)/float64(c.ofGo), "×Go")
	})
}

func (s *scene) twoWorkers(p part) (leader, standby *replica) {
	if p == campaign {
		return s.elect(), s.standBy()
	}
	return s.lead(s.join()), s.joinAs("b")
}
