//go:build darwin || dragonfly || freebsd || linux

package disk

import "golang.org/x/sys/unix"

//nolint:unconvert // the types of the fields differ between systems
func stat(dir string) (Usage, error) {
	var s unix.Statfs_t
	if err := unix.Statfs(dir, &s); err != nil {
		return Usage{}, err
	}
	return Usage{
		Used:       uint64(s.Blocks-s.Bfree) * uint64(s.Bsize),
		Available:  uint64(max(s.Bavail, 0)) * uint64(s.Bsize),
		Inodes:     uint64(s.Files),
		FreeInodes: uint64(s.Ffree),
	}, nil
}
