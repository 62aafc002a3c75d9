//go:build unix

package disk

import "golang.org/x/sys/unix"

// FileID returns the numbers of a file's device and inode, or zeros if they are not known.
func FileID(path string) (device, inode uint64) {
	var s unix.Stat_t
	if unix.Stat(path, &s) != nil {
		return 0, 0
	}
	return uint64(s.Dev), s.Ino //nolint:unconvert // the type differs between systems
}
