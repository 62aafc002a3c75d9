// Package bootclock reads a clock that nobody can set, that all processes of a
// machine share, and that runs on while the machine is suspended.
package bootclock

import (
	"time"

	"github.com/leadership-journal/journald/internal/lib/network"
)

// Now returns the time since the machine has started.
func Now() time.Duration {
	if network.Simulated() != nil { // a test in virtual time, of which the kernel knows nothing
		return time.Duration(time.Now().UnixNano())
	}
	return sinceBoot()
}
