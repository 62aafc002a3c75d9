//go:build servers

// Package fleet_test measures the day on which all services of a fleet lose and win their locks at once.
// docs/reference/benchmarks.md has the results.
package fleet_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv"
	"github.com/leadership-journal/journald/test/testenv/journald"
	"github.com/leadership-journal/journald/test/testenv/kubeenv"
	"github.com/leadership-journal/journald/test/testenv/wait"
)

const (
	perGroup = 4   // components
	calmly   = 256 // requests at once, for the baseline and the first leaders
)

var (
	bin       journald.Program
	patiently = wait.For{AtMost: 5 * time.Minute, Every: 2 * time.Millisecond}
)

func TestMain(m *testing.M) { os.Exit(bin.Run(m)) }

func address(round int) string { return fmt.Sprintf("http://round-%03d", round) }

func each(b *testing.B, count, atOnce int, step func(i int) error) {
	b.Helper()
	var all sync.WaitGroup
	room, failures := make(chan struct{}, atOnce), make([]error, count)
	for i := range count {
		room <- struct{}{}
		all.Go(func() { failures[i] = step(i); <-room })
	}
	all.Wait()
	require.NoError(b, errors.Join(failures...))
}

func (f *fleet) all(report reporter, atOnce, round int, holds bool) {
	each(f.b, f.components, atOnce, func(i int) error { report(f, i, round, holds); return nil })
	require.NoError(f.b, context.Cause(f.ctx))
}

// watch lets the reporters work for a limited time. It returns their changes a second, and the longest time without one.
func (f *fleet) watch(limit time.Duration, changes func()) (rate float64, longestPause time.Duration) {
	ctx, cancel := context.WithTimeout(f.ctx, limit)
	defer cancel()
	began := time.Now()
	f.reporting, f.recorded = ctx, nil
	changes()
	last := began
	for _, at := range append(f.recorded, time.Now()) {
		longestPause, last = max(longestPause, at.Sub(last)), at
	}
	return float64(len(f.recorded)) / last.Sub(began).Seconds(), longestPause
}

func timed(steps func()) time.Duration {
	began := time.Now()
	steps()
	return time.Since(began)
}

func medianMs(all []time.Duration) float64 {
	return slices.Sorted(slices.Values(all))[(len(all)-1)/2].Seconds() * 1000
}

// BenchmarkRecovery measures from the moment at which all locks are won until a watcher has seen
// the last address. The baseline writes as many objects directly. Each iteration is one such round.
func BenchmarkRecovery(b *testing.B) {
	for _, way := range []struct {
		name   string
		report reporter
	}{{"locks", (*fleet).byLockReport}, {"events", (*fleet).byEvents}} {
		for _, n := range []int{1000, 10_000} {
			b.Run(fmt.Sprintf("%s/znodes/%d", way.name, n), func(b *testing.B) {
				servers := testenv.ZooKeeper(b).Servers()
				recovery(b, way.report, znodes(b, servers, "/ours", n), znodes(b, servers, "/direct", n), "--zookeeper", servers[0])
			})
		}
		b.Run(way.name+"/leases/1000", func(b *testing.B) {
			config := kubeenv.NewKubernetes(b).Config
			recovery(b, way.report, leases(b, config, 1000), leases(b, config, 1000), "--kubeconfig", kubeenv.Kubeconfig(b, config))
		})
		b.Run(way.name+"/configmaps/1000", func(b *testing.B) {
			config := kubeenv.NewKubernetes(b).Config
			recovery(b, way.report, configMaps(b, config, 1000), configMaps(b, config, 1000), "--kubeconfig", kubeenv.Kubeconfig(b, config))
		})
	}
}

func recovery(b *testing.B, report reporter, ours, direct *place, args ...string) {
	b.Helper()
	components := ours.components
	f, round := newFleet(b, components, setup{to: ours, args: args}), 1
	win := func(atOnce int) {
		f.all(report, atOnce, round, true)
		patiently.Until(b, "journald has written all objects", func() bool { return ours.shows(round) })
	}
	write := func() {
		each(b, direct.objects, calmly, func(i int) error { return direct.write(i, round) })
		patiently.Until(b, "the watcher has seen all direct writes", func() bool { return direct.shows(round) })
	}
	win(calmly)
	write()
	var took, cpu, baseline []time.Duration
	for b.Loop() {
		f.all(report, components, round, false)
		f.awaitRest()
		round++
		before := f.servers.cpu()
		took, cpu = append(took, timed(func() { win(components) })), append(cpu, f.servers.cpu()-before)
		f.awaitRest()
		baseline = append(baseline, timed(write))
	}
	b.ReportMetric(medianMs(took), "ms")
	b.ReportMetric(medianMs(cpu), "cpu-ms")
	b.ReportMetric(medianMs(baseline), "direct-ms")
	b.ReportMetric(medianMs(took)/medianMs(baseline), "x-of-direct")
	f.reportTrouble()
}

// BenchmarkOverload lets all locks be lost and won at once, without targets, beside two busy processes and ten
// managed leaders, and watches for at most three minutes. The baseline is the time of a change if the reporters take turns.
// In the cluster, the other two members take the place of the busy processes.
func BenchmarkOverload(b *testing.B) {
	for _, c := range []struct {
		name                      string
		servers, busy, components int
	}{{"10000", 1, 2, 10_000}, {"50000", 1, 2, 50_000}, {"cluster", 3, 0, 10_000}} {
		b.Run(c.name, func(b *testing.B) {
			pager := newPager(b)
			f, round := newFleet(b, c.components, setup{servers: c.servers, config: pager.config()}), 1
			f.all((*fleet).byLockReport, calmly, round, true)
			lost := f.lead(10)
			for range c.busy {
				busy := exec.CommandContext(f.ctx, "sh", "-c", "while :; do :; done")
				testenv.Leash(busy)
				require.NoError(b, busy.Start())
				b.Cleanup(func() { _ = busy.Wait() }) // it reports the kill
			}
			loseAndWin := func(atOnce int) {
				f.all((*fleet).byLockReport, atOnce, round, false)
				round++
				f.all((*fleet).byLockReport, atOnce, round, true)
			}
			calm, _ := f.watch(maxTime, func() { loseAndWin(calmly) })
			rate, longestPause := f.watch(3*time.Minute, func() {
				for b.Loop() {
					loseAndWin(c.components)
				}
			})
			require.Positive(b, rate)
			b.ReportMetric(rate, "changes/s")
			b.ReportMetric(calm/rate, "x-of-calm")
			b.ReportMetric(longestPause.Seconds(), "longest-pause-s")
			f.awaitRest()
			f.reportTrouble()
			require.Zero(b, lost(), "healthy leaders have lost their terms")
			pager.requireSilence(f)
		})
	}
}

func (f *fleet) reportTrouble() {
	f.b.ReportMetric(0, "ns/op")
	f.b.ReportMetric(float64(f.failed.Load()), "failed")
	f.b.ReportMetric(float64(f.timedOut.Load()), "timed-out")
	f.b.ReportMetric(float64(f.putOff.Load()), "put-off")
	f.b.ReportMetric(float64(f.servers.peakResident()>>20), "peak-MiB")
	require.Equal(f.b, 1, f.takeovers(), "journald has stepped down")
}

// BenchmarkJoins compares the processor time for 10,000 candidates of one component with that for 1,000.
func BenchmarkJoins(b *testing.B) {
	f, round := newFleet(b, 0, setup{}), 0
	joins := func(candidates int) time.Duration {
		round++
		before := f.servers.cpu()
		each(b, candidates, calmly, func(i int) error {
			f.post("/v1/events?wait=applied", fmt.Sprintf(
				`{"kind":"join","group":"g%d","candidate":"a%d","incarnation":"1","components":["c"]}`, round, i), time.Minute)
			return nil
		})
		f.awaitRest()
		return f.servers.cpu() - before
	}
	var few, many []time.Duration
	for b.Loop() {
		few, many = append(few, joins(1000)), append(many, joins(10_000))
	}
	b.ReportMetric(medianMs(many), "cpu-ms")
	b.ReportMetric(medianMs(many)/medianMs(few), "x-of-1000")
	f.reportTrouble()
}
