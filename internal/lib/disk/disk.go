// Package disk has the operations on file systems that differ between Unix and
// Windows.
package disk

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
)

// Usage describes the space of a file system. As in df, space that is reserved
// for root counts as neither used nor available.
type Usage struct {
	Used, Available uint64 // in bytes

	// Inodes is 0 if the file system does not limit the number of files.
	Inodes, FreeInodes uint64
}

// Stat returns the usage of the file system that contains dir. It succeeds on a
// frozen file system. It may hang if the device or the file server does.
func Stat(dir string) (Usage, error) {
	usage, err := stat(dir)
	if err != nil {
		return Usage{}, fmt.Errorf("read the free space of %s: %w", dir, err)
	}
	return usage, nil
}

// SpaceFor returns the bytes that the files in dir take, plus those that are available for more.
func SpaceFor(dir string) (int64, error) {
	usage, err := Stat(dir)
	if err != nil {
		return 0, err
	}
	space := int64(usage.Available) //nolint:gosec // no disk is that large
	err = filepath.WalkDir(dir, func(_ string, entry fs.DirEntry, err error) error {
		if errors.Is(err, fs.ErrPermission) { // such as lost+found at the root of a volume
			return nil
		}
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err == nil {
			space += info.Size()
		}
		return err
	})
	if err != nil {
		return 0, fmt.Errorf("measure %s: %w", dir, err)
	}
	return space, nil
}

// SyncDir makes the entries of a directory durable. It does nothing on Windows,
// which refuses to flush a handle from [os.Open].
func SyncDir(dir string) error {
	if runtime.GOOS == "windows" {
		return nil
	}
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// WriteFile replaces a file durably. After a crash it has either the old or the
// new content.
func WriteFile(path string, content []byte) error {
	dir := filepath.Dir(path)
	f, err := os.CreateTemp(dir, filepath.Base(path)+"-*")
	if err != nil {
		return err
	}

	_, err = f.Write(content)
	err = errors.Join(err, f.Sync(), f.Close())
	if err == nil {
		err = os.Rename(f.Name(), path)
	}
	if err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return SyncDir(dir)
}
