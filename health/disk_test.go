package health_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/health"
)

func newProbe(t *testing.T, d health.Disk) health.Probe {
	t.Helper()
	p, err := d.Probe()
	require.NoError(t, err)
	return p
}

// leftovers returns the files that write probes have left in a directory.
func leftovers(t *testing.T, dir string) []string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, ".journald-probe-*"))
	require.NoError(t, err)
	return files
}

func TestDiskWithSeveralDirectories(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	require.NoError(t, os.WriteFile(file, nil, 0o600))
	require.NoError(t, newProbe(t, health.Disk{Paths: []string{dir}})(t.Context()))
	require.Empty(t, leftovers(t, dir))
	err := newProbe(t, health.Disk{Paths: []string{filepath.Join(dir, "none"), dir, file}})(t.Context())
	require.EqualError(t, err, filepath.Join(dir, "none")+" does not exist\n"+file+" is not a directory")
}

// A write probe deletes the files of earlier ones, whose process was killed or
// whose disk became read-only.
func TestLeftoversAreDeleted(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{".journald-probe-A", ".journald-probe-B"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), nil, 0o600))
	}
	kept := filepath.Join(dir, "journald-probe-C")
	require.NoError(t, os.WriteFile(kept, nil, 0o600))
	require.NoError(t, newProbe(t, health.Disk{Paths: []string{dir}})(t.Context()))
	require.Empty(t, leftovers(t, dir))
	require.FileExists(t, kept)
}

// Windows can't delete a file that another probe has open.
func TestOpenLeftoverIsIgnored(t *testing.T) {
	dir := t.TempDir()
	f, err := os.Create(filepath.Join(dir, ".journald-probe-A"))
	require.NoError(t, err)
	probe := newProbe(t, health.Disk{Paths: []string{dir}})
	require.NoError(t, probe(t.Context()))

	require.NoError(t, f.Close())
	require.NoError(t, probe(t.Context()))
	require.Empty(t, leftovers(t, dir))
}

func TestDiskFreeSpace(t *testing.T) {
	disk := health.Disk{Paths: []string{t.TempDir()}, FreePercent: 1e-6, FreeInodesPercent: 1e-6}
	require.NoError(t, os.WriteFile(filepath.Join(disk.Paths[0], "file"), make([]byte, 1<<20), 0o600))
	require.NoError(t, newProbe(t, disk)(t.Context()))
	disk.FreePercent = 100 - 1e-6
	require.ErrorContains(t, newProbe(t, disk)(t.Context()), "of its space free, less than")
}

func TestDiskWithAContextThatHasEnded(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorIs(t, newProbe(t, health.Disk{Paths: []string{t.TempDir()}})(ctx), context.Canceled)
}

// Several probes in one directory may delete each other's files. None of them
// fails.
func TestConcurrentWriteProbes(t *testing.T) {
	dir := t.TempDir()
	results := make(chan error)
	const n = 8
	for range n {
		go func() {
			for range 20 {
				p, err := health.Disk{Paths: []string{dir}}.Probe()
				if err == nil {
					err = p(t.Context())
				}
				results <- err
			}
		}()
	}
	for range n * 20 {
		require.NoError(t, <-results)
	}
	require.Empty(t, leftovers(t, dir))
}

func TestInvalidDisk(t *testing.T) {
	_, err := health.Disk{FreePercent: 100, FreeInodesPercent: -1}.Probe()
	require.EqualError(t, err, "there are no paths to look at\n"+
		"free space of at least 100 percent is not between 0 and less than 100\n"+
		"free inodes of at least -1 percent is not between 0 and less than 100")
	_, err = health.Disk{Paths: []string{""}}.Probe()
	require.EqualError(t, err, "a path is empty")
}
