//go:build long || servers

package backup

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

func TestRestoreAfterOneWithAWrongClock(t *testing.T) {
	now := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	wrong, _ := jumpAt(now.AddDate(1, 0, 0), 100, now)

	first, at := jumpAt(now.Add(time.Hour), wrong, now)
	second, _ := jumpAt(now.Add(2*time.Hour), wrong, now)
	require.Greater(t, first, wrong+lostRecords)
	require.InDelta(t, uint64(time.Hour/journal.SequenceTick), second-first, journal.RestoreAlignment)
	require.WithinDuration(t, now.Add(time.Hour), at, time.Second, "the command does not wait for a year")
	require.EqualValues(t, 1, first%journal.RestoreAlignment)
}
