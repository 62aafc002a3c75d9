// Package search checks the promises of docs/reference/guarantees.md in many orders of events and faults, within bounds.
//
// A world has a few replicas, their locks, an operator and a target, around the real service layer, view and
// projector. The search plays its story once as scripted. It then plays it anew for each fault and each preemption
// that was possible on the way, and so on up to the bounds. The first failure is therefore among the shortest.
// The judge knows who really holds each lock, so no second implementation of the rules is needed.
//
// # Running it
//
//	go test -v ./test/search
//	go test -v ./test/search -run 'TestSearch/^report/partition' # the story partition, over the route report
//
// A step is an append, a delivery of records to the projector, a heartbeat, a write to the target, or a replica's request or answer.
// A preemption delays the next step until all other pending ones have run. One play of a story is a schedule, and JOURNALD_DEPTH limits
// its faults and preemptions. The story everything has too many kinds of fault for that, and gets half of the depth.
//
//	depth  in         a schedule has up to            processor time
//	1      make test  one fault or one preemption     seconds
//	2      make gate  any two of them                 minutes
//	4      make soak  two faults and two preemptions  hours
//
// The first failing schedule is printed as numbered sentences, with a command that repeats it through JOURNALD_SCHEDULE. After a fix, run
// the whole search again, because the fix can change the schedule's steps. If a failure can't be fixed, state the exception in the
// guarantees, and make the judge accept it in exceptions_test.go.
//
// # Extending it
//
// stories_test.go has the stories, and the routes by which replicas talk to journald. A story lists only the kinds of fault that can matter
// to it. One of the races tries them between any two steps. One of the hardships has more kinds but no preemptions, and tries each fault
// at a few places. A new kind of fault is a faultKind, like those in faults_test.go.
//
// A new promise belongs to the judge. Beside the target and verify, it checks that:
//
//   - epochs only rise, whichever journal serves, and a fence refuses no rightful leader for long;
//   - journald stops no healthy leader that reports;
//   - a lasting outage pages, no all-clear comes while nobody works, and calm times page nobody;
//   - the report counts no more time as led than its documented limits allow.
//
// TestSearchCanFail plants bugs that the search must find.
//
// # Limits
//
//   - Each fault has only a few fixed durations, and all clocks are right. Most stories shorten long timeouts, such as staleAfter.
//   - A fault is tried only where its timing can matter, and a schedule ends early if another has already reached the same state.
//   - Goroutines are not interleaved within a step.
//   - NATS, HTTP, identities, the delivery of notifications, the adapters and the observers are left to the random tests on real
//     backends. TestRandomFaults in package candidate adds further faults, such as wrong clocks.
package search

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/network"
	"github.com/leadership-journal/journald/test/testenv"
)

// depth is the highest number of faults and preemptions in a schedule. Up to a depth of 4 it has at most two of each.
type depth int32

func (d depth) allows(schedule []deviation) bool {
	faults, preemptions := count(schedule)
	return depth(faults+preemptions) <= d && depth(max(faults, preemptions)) <= max(2, d-2)
}

func TestSearch(t *testing.T) {
	network.Simulate(programs{}) // which also makes leases count virtual time
	t.Cleanup(func() { network.Simulate(nil) })
	if text := os.Getenv("JOURNALD_SCHEDULE"); text != "" {
		s, schedule, err := parseSchedule(t.Context(), text)
		require.NoError(t, err, "JOURNALD_SCHEDULE")
		o := narrate(t, s, schedule)
		require.NoError(t, o.broken, "BROKEN")
		require.False(t, o.hasMisfit, "the schedule does not fit this world; if the code has changed, search again without JOURNALD_SCHEDULE")
		return
	}
	d := depth(testenv.Number(t, "JOURNALD_DEPTH", 1))
	for _, s := range settings() {
		t.Run(s.String(), func(t *testing.T) {
			t.Parallel()
			search(t, &s, d)
		})
	}
}

// search plays all schedules with n deviations before any with more.
func search(t *testing.T, s *setting, d depth) {
	t.Helper()
	if s.isWide {
		d /= 2
	}
	v, names := newVisited(), deviationNames(t.Context(), s)
	played, merged, exceptions, tried := 0, 0, map[exception]int{}, map[string]bool{}
	tried[names[preemption+1]] = s.isCoarse
	var misfits []string
	for level := [][]deviation{nil}; len(level) > 0; {
		var longer [][]deviation
		for _, schedule := range level {
			o := playOnce(t, s, schedule, v, nil)
			played++
			if o.broken != nil {
				t.Errorf("BROKEN: %v.\nTo repeat it: JOURNALD_SCHEDULE='%s' go test -v ./test/search", o.broken, formatSchedule(s, names, schedule))
				narrate(t, s, schedule)
				t.FailNow()
			}
			if o.hasMisfit {
				misfits = append(misfits, formatSchedule(s, names, schedule))
			}
			if o.isMerged {
				merged++
			}
			for _, e := range o.exceptions {
				exceptions[e]++
			}
			for _, offer := range o.offers {
				tried[names[offer.fault+1]] = true
				if next := append(slices.Clip(schedule), offer); d.allows(next) {
					longer = append(longer, next)
				}
			}
		}
		level = longer
	}
	require.Empty(t, misfits[:min(len(misfits), 3)], "no promise was broken, but this world is not deterministic, since replays have differed")
	require.Empty(t, slices.DeleteFunc(names, func(name string) bool { return tried[name] }), "these are never possible in the story's acts")

	summary := fmt.Sprintf("%s: %d schedules, of which %d ended early because they led to nothing new", s, played, merged)
	for _, e := range slices.Sorted(maps.Keys(exceptions)) {
		summary += fmt.Sprintf("; in %d, %s", exceptions[e], e)
	}
	t.Log(summary)
}

func playOnce(t *testing.T, s *setting, schedule []deviation, v *visited, n *narrative) (o outcome) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { o = play(t.Context(), s, schedule, v, n) })
	return o
}

// narrate plays one schedule, and prints its steps.
func narrate(t *testing.T, s *setting, schedule []deviation) outcome {
	t.Helper()
	n := &narrative{}
	o := playOnce(t, s, schedule, newVisited(), n)
	t.Logf("The schedule in %s:\n%s", s, n)
	return o
}
