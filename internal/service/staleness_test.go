package service

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// A view that has every record is new, however long nobody has asked for its
// age.
func TestAgeAfterQuietTime(t *testing.T) {
	for name, step := range map[string]uint64{"idle": 0, "written": 1} {
		start := time.Now().Add(-time.Hour)
		c := &viewAgeTracker{lastCaughtUpAt: start}
		last := uint64(1)
		for at := start; at.Before(time.Now()); at = at.Add(time.Second) {
			c.addSample(at, last)
			last += step
		}
		require.LessOrEqual(t, len(c.samples), maxJournalEndSamples)
		require.Less(t, c.age(last), time.Minute, name)
	}
}

// The age of a view that lacks records counts from the last time at which it
// had all.
func TestAgeOfViewBehind(t *testing.T) {
	start := time.Now().Add(-time.Hour)
	c := &viewAgeTracker{lastCaughtUpAt: start}
	c.addSample(start.Add(10*time.Minute), 7)
	c.addSample(start.Add(20*time.Minute), 7)
	c.addSample(start.Add(30*time.Minute), 8)
	require.InDelta(t, 40*time.Minute, c.age(7), float64(time.Minute))
}
