package health_test

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/health"
)

func passingProbe(context.Context) error { return nil }

// newCheck returns a check with a period of 10 s and a deadline of 5 s.
func newCheck(name string, probe health.Probe) health.Check {
	return health.Check{Name: name, Period: 10 * time.Second, Deadline: 5 * time.Second, Probe: probe}
}

// controlledProbe fails with the text that the test has set, or passes if that
// is empty.
type controlledProbe struct{ failure atomic.Value }

func (p *controlledProbe) setFailure(text string) { p.failure.Store(text) }

func (p *controlledProbe) probe(context.Context) error {
	if text, ok := p.failure.Load().(string); ok && text != "" {
		return errors.New(text)
	}
	return nil
}

// testRunner is a runner in a synctest bubble. It collects the results.
type testRunner struct {
	*health.Runner
	stop func()

	mu      sync.Mutex
	results []health.Result
}

// startRunner starts a runner, which the test ends with stop.
func startRunner(t *testing.T, checks ...health.Check) *testRunner {
	t.Helper()
	runner, err := health.New(checks...)
	require.NoError(t, err)
	r := &testRunner{Runner: runner}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		r.Run(ctx, func(result health.Result) {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.results = append(r.results, result)
		})
	}()
	r.stop = func() { cancel(); <-ended }
	return r
}

// resultsAfter lets time pass, and returns the new results: check, run, pass
// and reason.
func (r *testRunner) resultsAfter(d time.Duration) []string {
	<-time.After(d)
	synctest.Wait()
	r.mu.Lock()
	defer r.mu.Unlock()
	var all []string
	for _, x := range r.results {
		all = append(all, strings.TrimSpace(fmt.Sprintf("%s %d %t %s", x.Check, x.Run, x.Pass, x.Reason)))
	}
	r.results = nil
	return all
}

func TestRunsArePeriodic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p controlledProbe
		r := startRunner(t, newCheck("a", p.probe))
		require.Equal(t, []string{"a 1 true"}, r.resultsAfter(0))
		require.Empty(t, r.resultsAfter(9*time.Second))
		require.Equal(t, []string{"a 2 true"}, r.resultsAfter(time.Second))
		p.setFailure("no\nspace\tleft")
		require.Equal(t, []string{"a 3 false no; space left", "a 4 false no; space left"}, r.resultsAfter(20*time.Second))
		r.stop()
		require.Empty(t, r.resultsAfter(time.Minute))
	})
}

// The checks do not all run at the same time.
func TestRunsAreStaggered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		runs := map[time.Time]int{}
		probe := func(context.Context) error {
			mu.Lock()
			defer mu.Unlock()
			runs[time.Now()]++
			return nil
		}
		quick := health.Check{Name: "quick", Period: 100 * time.Millisecond, Deadline: 50 * time.Millisecond, Probe: probe}
		r := startRunner(t, newCheck("a", probe), newCheck("b", probe), newCheck("c", probe), quick)
		r.resultsAfter(450 * time.Millisecond)
		r.stop()
		require.Len(t, runs, 3+4)
	})
}

// A probe that hangs is a failed run in each period. Its late result is
// dropped.
func TestProbeThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answer, calls := make(chan error), 0
		r := startRunner(t, newCheck("disk", func(context.Context) error { calls++; return <-answer }), newCheck("other", passingProbe))
		require.Equal(t, []string{"other 1 true"}, r.resultsAfter(4*time.Second))
		require.Equal(t, []string{"disk 2 false timed out after 5s"}, r.resultsAfter(2*time.Second))
		goroutines := runtime.NumGoroutine()
		start := time.Now().Add(-6 * time.Second).UTC().Format(time.RFC3339)
		require.Equal(t, []string{
			"disk 3 false still hangs since " + start, "other 4 true", "disk 5 false still hangs since " + start, "other 6 true",
		}, r.resultsAfter(20*time.Second))
		require.LessOrEqual(t, runtime.NumGoroutine(), goroutines, "the later runs start no goroutine")
		require.Equal(t, 1, calls)
		require.False(t, r.Passing())

		answer <- nil
		require.Empty(t, r.resultsAfter(3*time.Second), "a late result is dropped")
		close(answer)
		require.Equal(t, []string{"disk 7 true", "other 8 true"}, r.resultsAfter(2*time.Second))
		require.Equal(t, 2, calls)
		require.True(t, r.Passing())
		r.stop()
	})
}

// A probe that returns nil because its context has ended has timed out.
func TestProbeThatReturnsAtItsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startRunner(t, newCheck("a", func(ctx context.Context) error { <-ctx.Done(); return nil }))
		require.Equal(t, []string{"a 1 false timed out after 5s", "a 2 false timed out after 5s"}, r.resultsAfter(16*time.Second))
		r.stop()
	})
}

func TestProbesThatReturnNoUsefulError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startRunner(t,
			newCheck("panics", func(context.Context) error { panic("no disk") }),
			newCheck("exits", func(context.Context) error { runtime.Goexit(); return nil }),
			newCheck("mute", func(context.Context) error { return errors.New("") }))
		require.Equal(t, []string{
			"panics 1 false panicked: no disk", "exits 2 false ended without an answer", "mute 3 false failed, and did not say why",
		}, r.resultsAfter(time.Second))
		r.stop()
	})
}

func TestLongReasonsAreShortened(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		text := "began\x00" + strings.Repeat("ä", 5000) + "\xff" + "ended"
		r := startRunner(t, newCheck("a", func(context.Context) error { return errors.New(text) }))
		reason := r.resultsAfter(time.Second)[0]
		require.Less(t, len(reason), 1020)
		require.True(t, utf8.ValidString(reason))
		require.True(t, strings.HasPrefix(reason, "a 1 false began ä") && strings.HasSuffix(reason, "ä?ended"), reason)
		r.stop()
	})
}

func TestStatus(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var p controlledProbe
		p.setFailure("no")
		r := startRunner(t, newCheck("a", passingProbe), newCheck("b", p.probe))
		start := time.Now()
		r.resultsAfter(25 * time.Second)
		require.Equal(t, []health.CheckStatus{
			{Result: health.Result{Check: "a", Run: 5, Pass: true}, Since: start},
			{Result: health.Result{Check: "b", Run: 6, Reason: "no"}, Since: start.Add(100 * time.Millisecond)},
		}, r.Status())
		require.False(t, r.Passing())
		p.setFailure("")
		r.resultsAfter(10 * time.Second)
		require.True(t, r.Passing())
		require.Equal(t, start.Add(30*time.Second+100*time.Millisecond), r.Status()[1].Since)
		r.stop()
	})
}

// At the end of its context Run waits a second for probes in progress, and not
// at all for one that has missed its deadline.
func TestRunWaitsForProbesInProgress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tidied, never := false, make(chan struct{})
		r := startRunner(t,
			newCheck("ends", func(ctx context.Context) error {
				<-ctx.Done()
				<-time.After(900 * time.Millisecond)
				tidied = true
				return nil
			}),
			newCheck("hangs", func(context.Context) error { <-never; return nil }))
		r.resultsAfter(time.Second)
		start := time.Now()
		r.stop()
		require.True(t, tidied)
		require.Equal(t, time.Second, time.Since(start))
		require.Empty(t, r.resultsAfter(0), "a run that was cancelled has no result")

		r = startRunner(t, newCheck("hung", func(context.Context) error { <-never; return nil }))
		r.resultsAfter(12 * time.Second)
		start = time.Now()
		r.stop()
		require.Zero(t, time.Since(start))
		close(never)
	})
}

func TestStatusBeforeTheFirstRun(t *testing.T) {
	r, err := health.New(newCheck("a", passingProbe), newCheck("b", passingProbe))
	require.NoError(t, err)
	require.Equal(t, []health.CheckStatus{{Result: health.Result{Check: "a"}}, {Result: health.Result{Check: "b"}}}, r.Status())
	require.False(t, r.Passing())
}

func TestRunnerWithoutChecks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := startRunner(t)
		require.Empty(t, r.resultsAfter(time.Hour))
		require.True(t, r.Passing())
		require.Empty(t, r.Status())
		r.stop()
	})
}

func TestInvalidChecks(t *testing.T) {
	_, err := health.New(
		health.Check{},
		newCheck("twice", passingProbe), newCheck("twice", passingProbe), newCheck("_", passingProbe), newCheck("ä", passingProbe), newCheck(strings.Repeat("x", 129), passingProbe),
		health.Check{Name: "slow", Period: time.Second, Deadline: 2 * time.Second, Probe: passingProbe},
		health.Check{Name: "fast", Period: time.Millisecond, Deadline: time.Microsecond, Probe: passingProbe},
		health.Check{Name: "rare", Period: 25 * time.Hour, Deadline: time.Second, Probe: passingProbe},
	)
	require.EqualError(t, err, strings.Join([]string{
		"check 1: it has no name",
		"check 1: its period 0s is not between 10ms and 24h0m0s",
		"check 1: its deadline 0s is less than 1ms",
		"check 1: it has no probe",
		`check "twice": another check has the same name`,
		`check "_": "_" alone is not a name`,
		`check "ä": its name "ä" has a character that is not printable ASCII`,
		`check "` + strings.Repeat("x", 40) + `": its name has 129 characters; at most 128 are allowed`,
		`check "slow": its deadline 2s is longer than its period 1s; a run has to end before the next begins`,
		`check "fast": its period 1ms is not between 10ms and 24h0m0s`,
		`check "fast": its deadline 1µs is less than 1ms`,
		`check "rare": its period 25h0m0s is not between 10ms and 24h0m0s`,
	}, "\n"))
	many := make([]health.Check, 65)
	for i := range many {
		many[i] = newCheck(fmt.Sprint(i), passingProbe)
	}
	_, err = health.New(many...)
	require.EqualError(t, err, "there are 65 checks; at most 64 are allowed")
}
