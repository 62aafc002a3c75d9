//go:build !unix

package natsserver

import (
	"errors"
	"fmt"
)

// lockDir always returns an error. On this system there is no lock that ends
// with the process, and without one two servers could write the same files.
func lockDir(dir string) (func() error, error) {
	return nil, fmt.Errorf("lock %s: an embedded server needs a Unix system; use one elsewhere by URL: %w",
		dir, errors.ErrUnsupported)
}

func freeDiskBytes(dir string) (int64, error) {
	return 0, fmt.Errorf("ask for the free space of %s: %w", dir, errors.ErrUnsupported)
}
