package candidate

import (
	"math"
	"time"

	"golang.org/x/sys/unix"
)

// bootClock returns a clock that keeps running while the machine is suspended.
// The server goes on counting down a lease during that time, so a leader that
// resumes must see that its lease has expired. If CLOCK_BOOTTIME is not
// available, bootClock falls back to Go's monotonic clock.
func bootClock() clock {
	var probe unix.Timespec
	if unix.ClockGettime(unix.CLOCK_BOOTTIME, &probe) != nil {
		return monotonicClock()
	}

	return func() time.Duration {
		var now unix.Timespec
		if unix.ClockGettime(unix.CLOCK_BOOTTIME, &now) != nil {
			return math.MaxInt64 // without a clock, treat every lease as expired
		}
		return time.Duration(now.Nano())
	}
}
