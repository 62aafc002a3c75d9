//go:build unix

package bootclock

import (
	"time"

	"golang.org/x/sys/unix"
)

func sinceBoot() time.Duration {
	var now unix.Timespec
	if err := unix.ClockGettime(id, &now); err != nil {
		panic("read the boot clock: " + err.Error()) // every kernel that runs Go has it
	}
	return time.Duration(now.Nano())
}
