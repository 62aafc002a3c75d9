package bootclock

import (
	"time"

	"golang.org/x/sys/windows"
)

// Now returns the time since the machine has started.
func Now() time.Duration { return windows.DurationSinceBoot() }
