//go:build servers && !race

package segment

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/blob"
)

func TestNoFailedWriteLosesARecord(t *testing.T) {
	records := journalOf(t, "a", 2000, 1500)
	for _, fault := range []string{"refused", "unanswered", "dropped"} {
		for n := 1; ; n++ {
			store := &faulty{Store: blob.Dir(t.TempDir()), fault: fault, countdown: n}
			flushed, _ := write(t, store, records, 350)
			if store.countdown > 0 {
				require.Greater(t, n, 10)
				break
			}
			require.NoError(t, open(t, store).Check(t.Context(), 1, flushed, discard), "%s %d", fault, n)
			_, err := write(t, store, records, 900)
			require.NoError(t, err)
			require.NoError(t, open(t, store).Check(t.Context(), 1, records[1999].Sequence, discard))
		}
	}
}
