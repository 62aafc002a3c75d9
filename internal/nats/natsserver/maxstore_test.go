package natsserver

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/disk"
)

func TestDefaultMaxStore(t *testing.T) {
	for space, want := range map[int64]int64{0: 1, 1 << 30: 1, 5<<30 + 1: 5, 1 << 40: 1024} {
		require.Equal(t, want<<30, defaultStorageLimit(space))
	}
}

func TestMaxStoreFollowsTheDisk(t *testing.T) {
	dir := t.TempDir()
	resolve := func(requested int64) int64 {
		limit, _, err := resolveStorageLimit(dir, requested)
		require.NoError(t, err)
		return limit
	}
	const stored = 100 * gib
	require.NoError(t, os.WriteFile(filepath.Join(dir, maxStoreFile), []byte("1073741824 bytes that the embedded server may store\n"), 0o600))
	block := filepath.Join(dir, "1.blk")
	require.NoError(t, os.WriteFile(block, nil, 0o600))
	require.NoError(t, os.Truncate(block, stored)) // sparse
	usage, err := disk.Stat(dir)
	require.NoError(t, err)

	grown := resolve(0)
	require.InDelta(t, usage.Available+stored, grown, 10*gib, "other programs use the disk too")
	require.NoError(t, os.Remove(block))
	require.Equal(t, grown, resolve(0), "it never falls")

	dir = t.TempDir()
	require.EqualValues(t, 1<<20, resolve(1<<20))
	require.EqualValues(t, 1<<20, resolve(0), "a start without the setting")
	require.EqualValues(t, 1<<20, resolve(1<<20))
}
