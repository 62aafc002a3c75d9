package service

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

func feedOf(tb testing.TB, records, size int) *recordFeed {
	tb.Helper()
	f := newRecordFeed(view.New())
	for i := 1; i <= records; i++ {
		raw := fmt.Appendf(nil, `{"text":"%0*d"}`, size, i)
		r := journal.NewRecord(uint64(i), time.Unix(1, 0), "leadership.g.c.grant", raw) //nolint:gosec // from 1
		f.recordApplied(&r, view.Result{Verdict: view.Applied})
	}
	return f
}

// All streams share one encoding of a record.
func TestFeedEncodesOnce(t *testing.T) {
	f := feedOf(t, 3, 10)
	records, _, ok := f.recordsFrom(2)
	require.True(t, ok)
	require.Len(t, records, 2)
	first, err := records[0].encode()
	require.NoError(t, err)
	require.Regexp(t, `^{"sequence":2,.*"verdict":"applied".*}$`, string(first))
	again, _, _ := f.recordsFrom(2)
	second, err := again[0].encode()
	require.NoError(t, err)
	require.Same(t, &first[0], &second[0])
}

// The feed keeps a limited number of records and bytes, and knows which it has.
func TestFeedIsLimited(t *testing.T) {
	for name, c := range map[string]struct{ records, size, kept int }{
		"number": {maxFeedRecords + 10, 10, maxFeedRecords},
		"bytes":  {40, maxFeedBytes / 20, 19},
	} {
		t.Run(name, func(t *testing.T) {
			f := feedOf(t, c.records, c.size)
			oldest := uint64(c.records - c.kept + 1) //nolint:gosec // positive
			require.False(t, f.canResumeAt(oldest-1))
			_, _, ok := f.recordsFrom(oldest - 1)
			require.False(t, ok)
			require.True(t, f.canResumeAt(oldest))
			var records []*feedRecord
			for hasMore := true; hasMore; {
				var some []*feedRecord
				some, hasMore, ok = f.recordsFrom(oldest + uint64(len(records)))
				require.True(t, ok)
				require.Less(t, (len(some)-1)*c.size, maxBytesInHand)
				records = append(records, some...)
			}
			require.Len(t, records, c.kept)
			require.Equal(t, oldest, records[0].record.Sequence)
			records, _, ok = f.recordsFrom(uint64(c.records) + 1) //nolint:gosec // positive
			require.True(t, ok, "the next one is awaited")
			require.Empty(t, records)
		})
	}
}
