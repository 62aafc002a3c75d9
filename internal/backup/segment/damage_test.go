//go:build !race

package segment

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/blob"
	"github.com/leadership-journal/journald/replay/export"
	"github.com/leadership-journal/journald/replay/seal"
)

func spoil(t *testing.T, dir string, o object) {
	content, err := os.ReadFile(filepath.Join(dir, o.name()))
	require.NoError(t, err)
	content[len(content)-10]++
	require.NoError(t, os.WriteFile(filepath.Join(dir, o.name()), content, 0o600))
}

// locked neither replaces nor removes an object.
type locked struct{ blob.Store }

func (locked) Delete(context.Context, string) error { return syscall.EPERM }

func (l locked) Put(ctx context.Context, name string, content []byte) error {
	if _, err := l.Get(ctx, name, 0, 1); err == nil {
		return syscall.EPERM
	}
	return l.Store.Put(ctx, name, content)
}

func TestInheritedTailIsWrittenAgain(t *testing.T) {
	records := journalOf(t, "a", 1100, 0)
	for i := range 2 {
		dir, a := written(t, records, 1024)
		spoil(t, dir, a.catalog()[i])
		_, err := write(t, a.store, records, 2000)
		require.NoError(t, err)
		require.NoError(t, open(t, a.store).Check(t.Context(), 1, 1100, discard))
	}
}

func TestLockedStoreTakesNewRecords(t *testing.T) {
	records, dir := journalOf(t, "a", 100, 50), t.TempDir()
	store := locked{blob.Dir(dir)}
	for _, n := range []int{70, 100} {
		_, err := write(t, store, records[:n], 10)
		require.NoError(t, err)
	}
	a := open(t, store)
	spoil(t, dir, a.continued(a.catalog(), 0))
	require.NoError(t, a.Check(t.Context(), 1, records[99].Sequence, discard), "the tails stand in for their segment")
}

// frozen has its segments in cold storage, until one is stored again.
type frozen struct {
	blob.Store
	warm string
}

func (f *frozen) Get(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	if strings.HasPrefix(name, segmentsFolder) && name != f.warm {
		return nil, fmt.Errorf("read: %w", blob.ErrCold)
	}
	return f.Store.Get(ctx, name, offset, length)
}

func (f *frozen) Put(ctx context.Context, name string, content []byte) error {
	f.warm = name
	return f.Store.Put(ctx, name, content)
}

func TestColdSegmentIsWrittenAgainForACut(t *testing.T) {
	records := journalOf(t, "a", 100, 50)
	_, a := written(t, records, 100)
	a = open(t, &frozen{Store: a.store})
	err := a.Check(t.Context(), 1, 50, discard)
	require.True(t, IsDamage(err))
	require.NotErrorIs(t, err, export.ErrDamaged)

	a.Distrust(err)
	key, err := seal.NewKey(strings.NewReader(strings.Repeat("k", 32)), "a")
	require.NoError(t, err)
	w, err := a.NewWriter(t.Context(), key, 0)
	require.NoError(t, err)
	require.NoError(t, w.Add(t.Context(), records))
	require.NoError(t, a.Check(t.Context(), 1, 50, discard))
	require.True(t, w.IsCurrent())
}

func TestTimeIsFoundPastAGap(t *testing.T) {
	_, a := written(t, journalOf(t, "a", 1100, 0), 1024)
	require.NoError(t, a.remove(t.Context(), a.catalog()[0].name()))
	found, err := a.SequenceAt(t.Context(), timeOf(1050), 1100)
	require.NoError(t, err)
	require.EqualValues(t, 1051, found)
	_, err = a.SequenceAt(t.Context(), timeOf(500), 1100)
	require.ErrorContains(t, err, "1 to 1024 is missing")
}
