// Package search checks the promises of docs/reference/guarantees.md in every order of events, within bounds.
//
// A world has a few replicas, their locks, an operator and a target, around the real service layer, view and
// projector. The search plays its story once as scripted. It then plays it anew for each fault and each preemption
// that was possible on the way, and so on up to the bounds. The first failure is therefore among the shortest.
// The judge knows who really holds each lock, so no second implementation of the rules is needed.
package search

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/network"
	"github.com/leadership-journal/journald/internal/testenv"
)

// depth is the highest number of faults and preemptions in a schedule. Up to a depth of 4 it has at most two of each.
type depth int32

func (d depth) allows(schedule []deviation) bool {
	faults, preemptions := count(schedule)
	return depth(faults+preemptions) <= d && depth(max(faults, preemptions)) <= max(2, d-2)
}

func TestSearch(t *testing.T) {
	network.Simulate(noNetwork{}) // which also makes leases count virtual time
	t.Cleanup(func() { network.Simulate(nil) })
	for _, s := range settings() {
		t.Run(s.String(), func(t *testing.T) {
			t.Parallel()
			if text, isSet := os.LookupEnv("JOURNALD_SCHEDULE"); isSet {
				narrate(t, &s, parseSchedule(t, &s, text))
				return
			}
			search(t, &s, depth(testenv.Number(t, "JOURNALD_DEPTH", 1)))
		})
	}
}

// noNetwork panics if it is used.
type noNetwork struct{ network.Simulation }

// search plays all schedules with n deviations before any with more.
func search(t *testing.T, s *setting, d depth) {
	t.Helper()
	if s.isWide {
		d /= 2
	}
	v, names := newVisited(), deviationNames(t, s)
	played, merged, exceptions, tried := 0, 0, map[exception]int{}, map[string]bool{}
	for level := [][]deviation{nil}; len(level) > 0; {
		var longer [][]deviation
		for _, schedule := range level {
			o := playOnce(t, s, schedule, v, nil)
			if played++; o.broken != nil {
				t.Logf("Schedule %d has failed: %v", played, o.broken)
				narrate(t, s, schedule)
				t.FailNow()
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
	require.ElementsMatch(t, names, slices.Collect(maps.Keys(tried)), "each fault must be possible somewhere in the story")
	t.Logf("%s: %d schedules, of which %d were merged with others; exceptions: %v", s, played, merged, exceptions)
}

func playOnce(t *testing.T, s *setting, schedule []deviation, v *visited, n *narrative) (o outcome) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { o = play(t.Context(), s, schedule, v, n) })
	return o
}

// narrate plays one schedule, and prints its steps.
func narrate(t *testing.T, s *setting, schedule []deviation) {
	t.Helper()
	n := &narrative{}
	o := playOnce(t, s, schedule, newVisited(), n)
	t.Logf("\n%s", n)
	if o.broken != nil {
		t.Errorf("BROKEN: %v.\nTo repeat it: JOURNALD_SCHEDULE='%s' go test -v -run '^TestSearch$/^%s$/^%s$' ./test/search",
			o.broken, formatSchedule(t, s, schedule), s.route.name, s.name)
	}
}

// deviationNames begins with the preemption, and goes on with the faults.
func deviationNames(t *testing.T, s *setting) []string {
	t.Helper()
	names := []string{"preempt"}
	for _, f := range newWorld(t.Context(), s).faults {
		names = append(names, f.name)
	}
	return names
}

func formatSchedule(t *testing.T, s *setting, schedule []deviation) string {
	t.Helper()
	var words []string
	for _, d := range schedule {
		words = append(words, fmt.Sprint(d.decision, ":", deviationNames(t, s)[d.fault+1]))
	}
	return strings.Join(words, " ")
}

func parseSchedule(t *testing.T, s *setting, text string) (schedule []deviation) {
	t.Helper()
	names := deviationNames(t, s)
	for word := range strings.FieldsSeq(text) {
		number, name, _ := strings.Cut(word, ":")
		decision, err := strconv.ParseInt(number, 10, 32)
		require.NoError(t, err, "JOURNALD_SCHEDULE has words like 31:preempt")
		require.Contains(t, names, name, "JOURNALD_SCHEDULE names a fault that this world lacks")
		schedule = append(schedule, deviation{decision: int32(decision), fault: int32(slices.Index(names, name) - 1)})
	}
	return schedule
}
