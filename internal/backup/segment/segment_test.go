//go:build !race

package segment

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sort"
	"strings"
	"syscall"
	"testing"
	"time"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/export"
	"github.com/leadership-journal/journald/replay/seal"
)

const jump = 3<<40 + 1

func timeOf(n int) time.Time { return time.Unix(1800000000+int64(n), 0).UTC() }

// journalOf returns n records. If restoredAfter is positive, they jump there.
func journalOf(tb testing.TB, name string, n, restoredAfter int) (records []journal.Record) {
	for i, sequence := 0, uint64(1); i < n; i, sequence = i+1, sequence+1 {
		e := journal.Event{
			ID: fmt.Sprint(name, i), Source: "candidate/a", Group: fmt.Sprint("g", i/700), Component: "c", Time: timeOf(i),
			Data: &journal.Release{Session: "s"},
		}
		if i > 0 && i == restoredAfter {
			e.Source, e.Group, e.Component, e.Data = "projector/a", "_", "", &journal.Restore{After: sequence - 1, RootHash: "x"}
			sequence = jump
		}
		raw, err := e.Encode()
		require.NoError(tb, err)
		records = append(records, journal.NewRecord(sequence, e.Time, e.Subject(), raw))
	}
	return records
}

func open(tb testing.TB, store blob.Store) *Archive {
	a, err := New(store)
	require.NoError(tb, err)
	require.NoError(tb, a.Refresh(tb.Context()))
	return a
}

// write archives a journal with a new writer, and flushes after every few records.
func write(tb testing.TB, store blob.Store, records []journal.Record, every int) (flushed uint64, _ error) {
	key, err := seal.NewKey(strings.NewReader(strings.Repeat("k", 32)), "a")
	require.NoError(tb, err)
	w, err := open(tb, store).NewWriter(tb.Context(), key, 0)
	if err != nil {
		return 0, err
	}
	first := sort.Search(len(records), func(i int) bool { return records[i].Sequence >= w.Next() })
	for batch := range slices.Chunk(records[first:], every) {
		if err := w.Add(tb.Context(), batch); err != nil {
			return flushed, err
		}
		if err := w.Flush(tb.Context()); err != nil {
			return flushed, err
		}
		flushed = batch[len(batch)-1].Sequence
	}
	return flushed, nil
}

func written(tb testing.TB, records []journal.Record, every int) (dir string, a *Archive) {
	dir = tb.TempDir()
	_, err := write(tb, blob.Dir(dir), records, every)
	require.NoError(tb, err)
	return dir, open(tb, blob.Dir(dir))
}

// A frame has the records of all groups, and decoding is most of the time to read it.
func TestReadBySubjectDecodesNoOthers(t *testing.T) {
	records := journalOf(t, "a", 750, 0)
	_, a := written(t, records, 750)
	want := []uint64{1} // the first shows that the object begins in the right place
	for i := range records[1:] {
		if r := &records[i+1]; r.Event.Group == "g1" {
			want = append(want, r.Sequence)
		}
	}
	batch, _, err := a.nextFrame(t.Context(), 1, a.Last(), []string{"leadership.g1.*.*"})
	require.NoError(t, err)
	require.Greater(t, len(want), 1)
	require.Len(t, batch, len(want))
	for i, sequence := range want {
		require.Equal(t, records[sequence-1].Raw, batch[i].Raw)
		require.Equal(t, sequence, batch[i].Sequence)
	}
}

func TestExportWithAGap(t *testing.T) {
	for _, after := range []int{1, 256, 300} {
		_, a := written(t, journalOf(t, "a", 600, after), 600)
		var text bytes.Buffer
		require.NoError(t, a.Export(t.Context(), &text))
		reader := func(text string) *export.Reader {
			return export.NewReader("x", func(context.Context) (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil })
		}
		file := reader(text.String())
		require.NoError(t, file.EachFast(t.Context(), 1, discard))
		require.NoError(t, file.Each(t.Context(), 1, discard))
		require.Equal(t, a.catalog()[1].root, file.End().Root)

		// The gap must not hide the loss of the block before or after it.
		blocks := regexp.MustCompile(`(?s)\{"sequence":.*?"crc32c".*?\n`).FindAllString(text.String(), -1)
		require.NotEmpty(t, blocks)
		for _, block := range blocks {
			require.ErrorIs(t, reader(strings.Replace(text.String(), block, "", 1)).EachFast(t.Context(), 1, discard), export.ErrDamaged)
		}
	}
}

func TestDamageIsNamed(t *testing.T) {
	records := journalOf(t, "a", 3072, 0)
	otherDir, other := written(t, journalOf(t, "b", 3072, 0), 1024)
	foreignName := other.catalog()[1].name()
	foreign, err := os.ReadFile(filepath.Join(otherDir, foreignName))
	require.NoError(t, err)

	for name, change := range map[string]func(content, next []byte) []byte{
		"header":       func(c, _ []byte) []byte { c[100]++; return c },
		"records":      func(c, _ []byte) []byte { c[len(c)-100]++; return c },
		"cut off":      func(c, _ []byte) []byte { return c[:len(c)-1] },
		"extended":     func(c, _ []byte) []byte { return append(c, 0) },
		"empty":        func(_, _ []byte) []byte { return nil },
		"swapped":      func(_, next []byte) []byte { return next },
		"foreign":      func(_, _ []byte) []byte { return foreign },
		"foreign name": nil,
		"missing":      nil,
	} {
		t.Run(name, func(t *testing.T) {
			dir, a := written(t, records, 1024)
			want := a.catalog()[1].name()
			content, err := os.ReadFile(filepath.Join(dir, want))
			require.NoError(t, err)
			next, err := os.ReadFile(filepath.Join(dir, a.catalog()[2].name()))
			require.NoError(t, err)
			require.NoError(t, a.store.Delete(t.Context(), want))
			switch name {
			case "missing":
				want = "records 1025 to 2048 is missing"
			case "foreign name":
				want = foreignName
				require.NoError(t, a.put(t.Context(), want, foreign))
			default:
				require.NoError(t, a.put(t.Context(), want, change(content, next)))
			}
			err = a.Check(t.Context(), 1, a.Last(), discard)
			require.ErrorIs(t, err, export.ErrDamaged)
			require.ErrorContains(t, err, want)
		})
	}
}

func TestAnotherJournalWritesNothing(t *testing.T) {
	for _, restoredAfter := range []int{0, 50} { // only a tail, and a segment
		_, a := written(t, journalOf(t, "a", 100, restoredAfter), 100)
		_, err := write(t, a.store, journalOf(t, "b", 200, restoredAfter), 200)
		require.ErrorContains(t, err, "another journal")
		require.Equal(t, a.catalog(), open(t, a.store).catalog())
	}
}

// faulty spoils one change of a store.
type faulty struct {
	blob.Store
	fault     string
	countdown int
}

func (f *faulty) change(carryOut func(isSpoiled bool) error) error {
	switch f.countdown--; {
	case f.countdown != 0:
		return carryOut(false)
	case f.fault == "unanswered":
		return errors.Join(carryOut(false), io.ErrUnexpectedEOF)
	case f.fault == "dropped":
		return carryOut(true)
	}
	return syscall.ENOSPC
}

func (f *faulty) Put(ctx context.Context, name string, content []byte) error {
	return f.change(func(isSpoiled bool) error {
		if isSpoiled {
			return nil
		}
		return f.Store.Put(ctx, name, content)
	})
}

func (f *faulty) Delete(ctx context.Context, name string) error {
	return f.change(func(bool) error { return f.Store.Delete(ctx, name) })
}

// FuzzObject changes the texts inside an object, whose checksums would stop anything else.
func FuzzObject(f *testing.F) {
	records := journalOf(f, "a", 2, 0)
	_, a := written(f, records, 2)
	o := a.catalog()[0]
	h, err := a.header(f.Context(), o)
	require.NoError(f, err)
	seed, err := json.Marshal(h)
	require.NoError(f, err)
	original := export.AppendRecord(export.AppendRecord(nil, &records[0]), &records[1])
	f.Add(o.name(), seed, original)

	f.Fuzz(func(t *testing.T, name string, description, lines []byte) {
		if parsed, ok := parseName(name); ok {
			require.Equal(t, name, parsed.name())
		}
		_, err := a.codec.decodeHeader(o, description)
		require.Error(t, err)
		var h header
		if json.Unmarshal(description, &h) != nil || len(h.Frames) == 0 {
			return
		}
		packed := a.codec.encoder.EncodeAll(lines, nil)
		h.Frames[0].Size, h.Frames[0].SHA256 = int64(len(packed)), sha256.Sum256(packed)
		content, err := a.codec.encodeHeader(&h)
		require.NoError(t, err)
		require.NoError(t, a.put(t.Context(), o.name(), append(content, packed...)))
		if a.Check(t.Context(), 1, 2, discard) == nil {
			require.Equal(t, original, lines)
		}
	})
}
