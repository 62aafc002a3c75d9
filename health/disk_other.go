//go:build !darwin && !freebsd && !linux

package health

import (
	"errors"
	"fmt"
)

// readFreeSpace is not supported on this system.
func readFreeSpace(string) (freeSpace, error) {
	return freeSpace{}, fmt.Errorf("this system does not say: %w; set both percentages to 0",
		errors.ErrUnsupported)
}
