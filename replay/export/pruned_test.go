package export_test

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/export"
	"github.com/leadership-journal/journald/replay/seal"
)

func TestExportAfterALoss(t *testing.T) {
	const last = 600
	open := func(text []byte) *export.Reader {
		return export.NewReader("file", func(context.Context) (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(text)), nil })
	}
	for _, lost := range []uint64{1, 255, 256, 300, last - 1} {
		var kept, read []journal.Record
		whole, before := seal.NewTree(nil), seal.NewTree(nil)
		for n := uint64(1); n <= last; n++ {
			r := journal.NewRecord(n, time.Unix(1e9, 0).UTC(), "leadership.g.c.x", fmt.Appendf(nil, `{"n":%d}`, n))
			if whole.AppendRecord(&r); n <= lost {
				before.AppendRecord(&r)
			} else {
				kept = append(kept, r)
			}
		}
		var file bytes.Buffer
		w := export.NewWriter(&file, export.Options{Last: last, Lost: before})
		require.NoError(t, w.Write(kept))
		require.NoError(t, w.Close())

		r, collect := open(file.Bytes()), func(batch []journal.Record) error { read = append(read, batch...); return nil }
		require.ErrorIs(t, r.Each(t.Context(), 1, collect), export.ErrPruned, "a fold from the middle would be wrong")
		require.ErrorIs(t, r.EachFast(t.Context(), 0, collect), export.ErrPruned)
		require.NoError(t, r.Each(t.Context(), lost+1, collect))
		require.Len(t, read, len(kept))
		require.Equal(t, whole.Root(), r.End().Root)

		var fault *export.Fault
		changed := bytes.Replace(file.Bytes(), kept[0].Raw, []byte(`{"n":0}`), 1)
		require.ErrorAs(t, open(changed).Check(t.Context(), func(uint64) {}), &fault)
		require.Equal(t, lost+1, fault.Record)
	}
}
