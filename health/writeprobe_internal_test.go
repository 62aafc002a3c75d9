//go:build linux

package health

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/sys/unix"
)

// A write returns when the data is on the device, not only in the page cache.
func TestWriteProbeIsSynced(t *testing.T) {
	f, err := createSyncFile(filepath.Join(t.TempDir(), "probe"))
	require.NoError(t, err)
	defer f.Close() //nolint:errcheck // its content is not used
	flags, err := unix.FcntlInt(f.Fd(), unix.F_GETFL, 0)
	require.NoError(t, err)
	require.Equal(t, unix.O_SYNC, flags&unix.O_SYNC)
}

// The file is opened for appending, so that the data is not where it is read. A
// device that mixes up its blocks has the same effect.
func TestWriteProbeDetectsWrongData(t *testing.T) {
	path := filepath.Join(t.TempDir(), "probe")
	require.NoError(t, os.WriteFile(path, make([]byte, probeSize), 0o600))
	f, err := os.OpenFile(path, os.O_RDWR|os.O_APPEND, 0)
	require.NoError(t, err)
	defer f.Close() //nolint:errcheck // its content is not used
	require.EqualError(t, writeAndCompare(f), path+" differs from the written data")
}
