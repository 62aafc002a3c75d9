package health

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/leadership-journal/journald/internal/lib/disk"
)

const (
	// probePrefix starts the name of every test file. Random text follows.
	probePrefix = ".journald-probe-"
	// probeSize is large enough that a file system does not store the data in
	// the inode.
	probeSize = 4096
	// readdirLength is the number of directory entries that are read at once.
	readdirLength = 1024
)

// probeWrite tests that the device behind the directory still stores data: it
// writes a file synchronously, reads it back and deletes it. Files that a crash
// or a failed delete has left behind are removed first.
//
// Several processes may probe the same directory, and one may delete another's
// file as a leftover. That is harmless, because the file is read back through
// its open descriptor.
func (d *directory) probeWrite(ctx context.Context) (err error) {
	if d.hasLeftovers {
		d.hasLeftovers = false
		if err := d.deleteLeftovers(ctx); err != nil {
			d.hasLeftovers = true
			return fmt.Errorf("delete what earlier write probes left: %w", err)
		}
	}

	path := filepath.Join(d.path, probePrefix+rand.Text())
	f, err := createSyncFile(path)
	if err != nil {
		return fmt.Errorf("write probe: %w", err)
	}
	defer func() {
		err = errors.Join(err, f.Close(), d.remove(path))
		if err != nil {
			d.hasLeftovers = true
			err = fmt.Errorf("write probe: %w", err)
		}
	}()

	return writeAndCompare(f)
}

// createSyncFile creates a file with O_SYNC, so that each write returns only when
// the data is on the device.
func createSyncFile(path string) (*os.File, error) {
	return os.OpenFile(path, os.O_CREATE|os.O_EXCL|os.O_RDWR|os.O_SYNC, 0o600)
}

// writeAndCompare writes random data to an empty file and reads it back. The
// data is random so that data from an earlier test is detected.
func writeAndCompare(f *os.File) error {
	data := make([]byte, probeSize)
	_, _ = rand.Read(data) // never fails
	if _, err := f.Write(data); err != nil {
		return err
	}
	return compareFile(f, data)
}

// compareFile reads a file and compares it with the data that was written. On
// Linux it reads from the device, not from the page cache.
func compareFile(f *os.File, written []byte) error {
	if err := dropCache(f); err != nil {
		return fmt.Errorf("have %s read from the device: %w", f.Name(), err)
	}

	read := make([]byte, len(written))
	if _, err := f.ReadAt(read, 0); err != nil {
		return fmt.Errorf("read %s back: %w", f.Name(), err)
	}
	return errorUnless(bytes.Equal(read, written), "%s differs from the written data", f.Name())
}

// deleteLeftovers deletes the files that earlier write tests have left. It
// ignores files that it has no permission to delete.
func (d *directory) deleteLeftovers(ctx context.Context) error {
	dir, err := os.Open(d.path)
	if err != nil {
		return err
	}
	defer dir.Close() //nolint:errcheck // it was only read

	for ctx.Err() == nil {
		names, err := dir.Readdirnames(readdirLength)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}

		for _, name := range names {
			if !strings.HasPrefix(name, probePrefix) {
				continue
			}
			err := d.remove(filepath.Join(d.path, name))
			if err != nil && !errors.Is(err, fs.ErrPermission) {
				return err
			}
		}
	}
	return context.Cause(ctx)
}

// remove deletes a test file, if it exists. On Windows, another probe or a
// virus scanner may have it open. The file is then left for the next run.
func (d *directory) remove(path string) error {
	switch err := os.Remove(path); {
	case errors.Is(err, disk.ErrInUse):
		d.hasLeftovers = true
	case !errors.Is(err, fs.ErrNotExist):
		return err
	}
	return nil
}
