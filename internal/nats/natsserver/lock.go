package natsserver

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/gofrs/flock"

	"github.com/leadership-journal/journald/journal"
)

// lockDir locks a data directory for this process. The system removes the lock
// when the process ends, even if it is killed. Without the lock, two servers
// could write the same files. If another process holds it, the error wraps
// [journal.ErrOccupied].
func lockDir(dir string) (unlock func() error, err error) {
	lock := flock.New(filepath.Join(dir, "lock"),
		flock.SetFlag(os.O_CREATE|os.O_RDWR), flock.SetPermissions(0o640))
	locked, err := lock.TryLock()
	if err != nil {
		return nil, fmt.Errorf("lock the data directory: %w", err)
	}
	if !locked {
		return nil, fmt.Errorf("%w: data directory %s is in use by another process, which has to end first",
			journal.ErrOccupied, dir)
	}
	return lock.Unlock, nil
}
