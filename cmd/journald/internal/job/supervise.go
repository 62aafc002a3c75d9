package job

import (
	"math"
	"syscall"
	"time"

	"github.com/leadership-journal/journald/internal/lib/bootclock"
)

const (
	// Timers stand still while the machine is suspended, so the clock is read this often.
	checkEvery = 250 * time.Millisecond
	// Processes that are not children end without a signal, so they are looked for this often.
	stoppingCheckEvery = 10 * time.Millisecond

	never = time.Duration(math.MaxInt64)
)

// supervise carries out orders until all processes of a tree have ended. It stops them
// on order, at a deadline, when orders is closed, or when the command itself has ended.
func supervise(t *tree, last order, orders <-chan order) (result outcome) {
	graceEnd := never
	stop := func(s syscall.Signal) {
		if graceEnd == never {
			graceEnd = bootclock.Now() + last.Grace
			t.signalAll(s)
		}
	}

	for !t.poll() {
		now := bootclock.Now()
		if graceEnd == never && (t.hasExited || orders == nil || now >= last.StopAt) {
			result.Stopped = !t.hasExited
			stop(syscall.SIGTERM)
		}
		if now >= min(graceEnd, last.KillAt) {
			t.signalAll(syscall.SIGKILL)
		}

		wait := stoppingCheckEvery
		if graceEnd == never {
			wait = min(checkEvery, last.StopAt-now)
		}
		select {
		case o, isOpen := <-orders:
			if !isOpen {
				orders = nil
				continue
			}
			if last = o; o.Stops {
				stop(syscall.Signal(o.Signal))
			} else if o.Signal != 0 {
				t.signal(syscall.Signal(o.Signal))
			}
		case <-t.changed:
		case <-time.After(wait):
		}
	}
	result.Exit = t.exit
	return result
}
