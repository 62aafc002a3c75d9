//go:build servers && !race

package segment

import (
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/seal"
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

func TestReadsAsTheJournal(t *testing.T) {
	records := journalOf(t, "a", segmentLength+3000, segmentLength+1300)
	_, a := written(t, records, 9000)
	require.Len(t, a.catalog(), 3, "two segments have replaced their tails")

	for _, subjects := range [][]string{nil, {"leadership.g3.*.*", "leadership.g96.>"}} {
		var want, got []tlog.Hash
		for i := 5; i < len(records); i++ {
			if group := records[i].Event.Group; subjects == nil || group == "g3" || group == "g96" {
				want = append(want, seal.Leaf(&records[i]))
			}
		}
		require.NoError(t, a.Each(t.Context(), 6, a.Last(), subjects, func(batch []journal.Record) error {
			for i := range batch {
				got = append(got, seal.Leaf(&batch[i]))
			}
			return nil
		}))
		require.Equal(t, want, got)
	}

	tiles := func(level int, index uint64) ([]byte, error) { return a.Tile(t.Context(), level, index) }
	tree, err := seal.Restore(jump-1+1024, tiles, nil)
	require.NoError(t, err)
	for i := segmentLength + 1300 + 1024; i < len(records); i++ {
		tree.AppendRecord(&records[i])
	}
	signed := seal.Checkpoint{Size: a.Last(), Root: a.catalog()[2].root}
	for _, i := range []int{0, 1024, segmentLength - 1, segmentLength, segmentLength + 1299, segmentLength + 1300, len(records) - 1} {
		r := &records[i]
		proof, err := tree.ProveRecord(a.Last(), r.Sequence, tiles)
		require.NoError(t, err)
		require.NoError(t, signed.Includes(r.Sequence, seal.Leaf(r), proof))
		found, err := a.SequenceAt(t.Context(), r.Time, a.Last())
		require.NoError(t, err)
		require.Equal(t, r.Sequence, found)
	}
}
