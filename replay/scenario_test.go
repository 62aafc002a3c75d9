package replay

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/scenario"
	"github.com/leadership-journal/journald/view"
)

// runScenario returns the journal that a scenario writes.
func runScenario(t *testing.T, s *scenario.Scenario) []journal.Record {
	t.Helper()
	var records []journal.Record
	require.NoError(t, scenario.Run(t.Context(), s, scenario.Options{
		Record: func(r *journal.Record) { records = append(records, *r) },
	}))
	return records
}

func recordsOfFile(t *testing.T, file string) []journal.Record {
	t.Helper()
	s, err := scenario.LoadFile(file)
	require.NoError(t, err)
	return runScenario(t, s)
}

func recordsOf(t *testing.T, text string) []journal.Record {
	t.Helper()
	s, err := scenario.Parse([]byte("name: test\n" + text))
	require.NoError(t, err)
	return runScenario(t, s)
}

// A replay from a view has the totals of one that has read all records before.
func TestReplayFromAView(t *testing.T) {
	for name, file := range scenarioFiles(t) {
		records := recordsOfFile(t, file)
		for _, split := range []int{len(records) / 3, len(records) * 2 / 3} {
			totals := func(start *view.View, records []journal.Record) []Totals {
				timeline := NewTimeline(Options{Start: start, From: Position{Sequence: uint64(split) + 1}}) //nolint:gosec // small
				for i := range records {
					require.NoError(t, timeline.Add(&records[i]))
				}
				summary, err := timeline.End(time.Time{})
				require.NoError(t, err)
				return summary.Components
			}
			start := view.New()
			for i := range records[:split] {
				start.Apply(&records[i])
			}
			require.Equal(t, totals(nil, records), totals(start, records[split:]), "%s after record %d", name, split)
		}
	}
}
