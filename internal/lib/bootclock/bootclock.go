//go:build unix

// Package bootclock reads a clock that nobody can set, that all processes of a
// machine share, and that runs on while the machine is suspended.
package bootclock

import (
	"time"

	"golang.org/x/sys/unix"
)

// Now returns the time since the machine has started.
func Now() time.Duration {
	var now unix.Timespec
	if err := unix.ClockGettime(id, &now); err != nil {
		panic("read the boot clock: " + err.Error()) // every kernel that runs Go has it
	}
	return time.Duration(now.Nano())
}
