package search

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A schedule is written as its world and a word for each deviation, such as "report/crash 53:late-20s:7c1e09aa". That
// word has the number of the scheduler's decision, the fault, and the checksum of the steps up to there.

// deviationNames begins with the preemption, and goes on with the faults.
func deviationNames(ctx context.Context, s *setting) []string {
	names := []string{"preempt"}
	for _, f := range newWorld(ctx, s).faults {
		names = append(names, f.name)
	}
	return names
}

func formatSchedule(s *setting, names []string, schedule []deviation) string {
	words := []string{s.String()}
	for _, d := range schedule {
		words = append(words, fmt.Sprintf("%d:%s:%08x", d.decision, names[d.fault+1], d.history))
	}
	return strings.Join(words, " ")
}

func parseSchedule(ctx context.Context, text string) (_ *setting, schedule []deviation, _ error) {
	world, words, _ := strings.Cut(strings.TrimSpace(text), " ")
	all := settings()
	i := slices.IndexFunc(all, func(s setting) bool { return s.String() == world })
	if i < 0 {
		return nil, nil, fmt.Errorf("it must begin with a world, such as %s, and not with %q", &all[0], world)
	}
	names := deviationNames(ctx, &all[i])
	for word := range strings.FieldsSeq(words) {
		var d deviation
		var name string
		if _, err := fmt.Sscanf(strings.ReplaceAll(word, ":", " "), "%d %s %x", &d.decision, &name, &d.history); err != nil {
			return nil, nil, fmt.Errorf("%q is not like 53:late-20s:7c1e09aa, so copy it as a failure prints it", word)
		}
		if !slices.Contains(names, name) {
			return nil, nil, fmt.Errorf("%s has no %q, but only %s", world, name, strings.Join(names, ", "))
		}
		d.fault = int32(slices.Index(names, name) - 1)
		schedule = append(schedule, d)
	}
	return &all[i], schedule, nil
}

func TestPrintedScheduleIsRepeatedOrRefused(t *testing.T) {
	s, _, err := parseSchedule(t.Context(), "report/network")
	require.NoError(t, err)
	offers := playOnce(t, s, nil, newVisited(), nil).offers
	schedule := offers[len(offers)/2:][:1]
	_, parsed, err := parseSchedule(t.Context(), formatSchedule(s, deviationNames(t.Context(), s), schedule))
	require.NoError(t, err)
	require.Equal(t, schedule, parsed)

	var first, second narrative
	require.NoError(t, playOnce(t, s, parsed, newVisited(), &first).broken)
	require.NoError(t, playOnce(t, s, parsed, newVisited(), &second).broken)
	require.Regexp(t, "FAULT|PREEMPTION", first.String())
	require.Equal(t, first.String(), second.String())

	for _, shift := range []int32{1, 9999} {
		parsed[0].decision += shift
		require.True(t, playOnce(t, s, parsed, newVisited(), nil).hasMisfit)
	}
}
