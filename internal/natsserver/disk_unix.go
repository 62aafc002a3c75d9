//go:build unix

package natsserver

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/leadership-journal/journald/journal"
)

// lockDir locks a data directory for this process. The system removes the lock
// when the process ends, even if it is killed. Without the lock, two servers
// could write the same files. If another process holds it, the error wraps
// [journal.ErrOccupied].
func lockDir(dir string) (unlock func() error, err error) {
	f, err := os.OpenFile(filepath.Join(dir, "lock"), os.O_CREATE|os.O_RDWR, 0o640)
	if err != nil {
		return nil, fmt.Errorf("lock the data directory: %w", err)
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		err = fmt.Errorf("%w: data directory %s is in use by another process, which has to end first (%w)",
			journal.ErrOccupied, dir, err)
		return nil, errors.Join(err, f.Close())
	}
	return f.Close, nil
}

// freeDiskBytes returns the number of bytes that this process can still write
// to the file system of a directory.
func freeDiskBytes(dir string) (int64, error) {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return 0, fmt.Errorf("ask for the free space of %s: %w", dir, err)
	}
	return int64(s.Bavail) * int64(s.Bsize), nil //nolint:unconvert // types differ between systems
}
