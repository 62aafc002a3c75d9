//go:build darwin || freebsd || linux

package health

import "golang.org/x/sys/unix"

// readFreeSpace calls statfs. It succeeds on a frozen file system. It may hang
// if the device or the file server doesn't respond.
func readFreeSpace(path string) (freeSpace, error) {
	var s unix.Statfs_t
	if err := unix.Statfs(path, &s); err != nil {
		return freeSpace{}, err
	}

	// As in df, blocks that are reserved for root count as neither used nor
	// available. The types of these fields differ between systems.
	available := uint64(max(s.Bavail, 0))                 //nolint:unconvert // see above
	used := uint64(s.Blocks) - uint64(s.Bfree)            //nolint:unconvert // see above
	inodes := percentOf(uint64(s.Ffree), uint64(s.Files)) //nolint:unconvert // see above
	return freeSpace{space: percentOf(available, used+available), inodes: inodes}, nil
}
