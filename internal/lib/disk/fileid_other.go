//go:build !unix

package disk

// FileID returns the numbers of a file's device and inode, or zeros if they are not known.
func FileID(string) (device, inode uint64) { return 0, 0 }
