//go:build !windows

package disk

import "syscall"

const (
	// ErrFull is the error of a write to a full disk.
	ErrFull = syscall.ENOSPC
	// ErrInUse is the error of removing a file that is in use. On Windows, that
	// is any open file.
	ErrInUse = syscall.EBUSY
)
