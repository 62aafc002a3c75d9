package view

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// runsOf returns a function that plays ticks and counts their runs.
func runsOf(period time.Duration) func(ticks ...time.Time) int {
	f := &recordApplier{view: New(), group: newGroup("g"), record: &journal.Record{Sequence: 1}}
	k, c := f.findOrAddCandidate("a"), &Component{Term: &Term{Candidate: "a"}, Handover: &Handover{Job: &jobState{}}}
	return func(ticks ...time.Time) (runs int) {
		for _, at := range slices.SortedFunc(slices.Values(ticks), time.Time.Compare) {
			if k.Tick = (&tick{At: at, OncePer: policy.Duration(period)}); c.SkipReason(k) == "" {
				f.view.time = at.Add(50 * time.Millisecond)
				f.beginRun(c)
				runs++
			}
		}
		return runs
	}
}

func TestEachTickHasOneRunAtAnyPhase(t *testing.T) {
	random, midnight := rand.New(rand.NewPCG(1, 1)), time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for period, jitter := range map[time.Duration]time.Duration{10 * time.Second: 1500 * time.Millisecond, time.Minute: 9 * time.Second, time.Hour: 14 * time.Second} {
		for phase := -time.Minute; phase < time.Minute; phase += time.Second {
			play := runsOf(period)
			for i := range 30 {
				host := func() time.Time {
					return midnight.Add(time.Duration(i)*period + phase - jitter + time.Duration(random.Int64N(int64(2*jitter))))
				}
				require.Equal(t, 1, play(host(), host(), host()), "tick %d of %s at phase %s", i, period, phase)
			}
		}
	}
}

func TestOddTicks(t *testing.T) {
	midnight := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	require.Equal(t, 2, runsOf(time.Hour)(midnight.Add(40*time.Minute), midnight.Add(time.Hour)), "a late run does not shift the next")
	play, runs := runsOf(time.Minute), 0
	for i := range 3600 {
		runs += play(midnight.Add(time.Duration(i) * time.Second))
	}
	require.InDelta(t, 61, runs, 1, "frequent ticks")
}
