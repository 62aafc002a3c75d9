package verify

import (
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

func TestRecentIDsAreBounded(t *testing.T) {
	at := time.Date(2026, 8, 1, 3, 0, 0, 0, time.UTC)
	s := newRecentIDs()
	const all = 5 * idsPerGeneration / 2
	for i := range all {
		require.False(t, s.add(&journal.Event{ID: strconv.Itoa(i)}, at))
	}
	require.LessOrEqual(t, len(s.currentGeneration)+len(s.previousGeneration), 2*idsPerGeneration)
	require.True(t, s.add(&journal.Event{ID: strconv.Itoa(all - idsPerGeneration)}, at), "the newest are always kept")
	require.False(t, s.add(&journal.Event{ID: "0"}, at))
}

// After the log's clock has gone back, old ids are still dropped in time.
func TestRecentIDsAfterClockWentBack(t *testing.T) {
	at := time.Date(2026, 8, 1, 3, 0, 0, 0, time.UTC)
	s := newRecentIDs()
	s.add(&journal.Event{ID: "before"}, at)
	s.reset()
	for i := range 3600 {
		s.add(&journal.Event{ID: strconv.Itoa(i)}, at.Add(time.Duration(i-3600)*time.Second))
	}
	require.LessOrEqual(t, len(s.currentGeneration)+len(s.previousGeneration), int(2*duplicateWindow/time.Second))
}
