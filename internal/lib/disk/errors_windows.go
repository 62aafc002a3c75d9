package disk

import "golang.org/x/sys/windows"

const (
	// ErrFull is the error of a write to a full disk.
	ErrFull = windows.ERROR_DISK_FULL
	// ErrInUse is the error of removing a file that is in use. On Windows, that
	// is any open file.
	ErrInUse = windows.ERROR_SHARING_VIOLATION
)
