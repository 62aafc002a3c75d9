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

// supervisor stops a tree on order, at a deadline, when the orders end, or when the command itself has ended.
type supervisor struct {
	tree     *tree
	last     order
	graceEnd time.Duration

	hasToldAll, hasPassedQuit, hasOrphans, isOverdue bool
}

// supervise carries out orders until all processes of a tree have ended.
func supervise(t *tree, first order, orders <-chan order) outcome {
	s := supervisor{tree: t, last: first, graceEnd: never}
	for !t.poll() {
		wait := s.enforce()
		select {
		case o, isOpen := <-orders:
			if isOpen {
				s.obey(o)
			} else {
				orders, s.last.StopAt = nil, 0
			}
		case <-t.changed:
		case <-time.After(wait):
		}
	}
	exit := t.exit
	exit.HasOrphans, exit.Interrupted = s.hasOrphans, s.hasPassedQuit && exit.Code == killedBy(syscall.SIGQUIT).Code
	return outcome{Exit: exit, Stopped: s.isOverdue}
}

func (s *supervisor) obey(o order) {
	if s.last = o; o.Stops {
		s.stop()
	} else if o.Signal != 0 {
		s.hasPassedQuit = s.hasPassedQuit || o.Signal == int32(syscall.SIGQUIT)
		s.tree.signal(syscall.Signal(o.Signal))
	}
}

// stop begins the grace, unless it has begun.
func (s *supervisor) stop() {
	if s.graceEnd != never {
		return
	}
	s.graceEnd = bootclock.Now() + s.last.Grace
	if s.hasToldAll = !s.last.IsMixed && !s.tree.hasExited; s.hasToldAll {
		s.tree.signalAll(syscall.Signal(s.last.StopSignal))
	} else {
		s.tree.signal(syscall.Signal(s.last.StopSignal))
	}
}

// enforce sends the signals that are due, and returns the time until its next call.
func (s *supervisor) enforce() time.Duration {
	t, now := s.tree, bootclock.Now()
	if s.graceEnd == never {
		if !t.hasExited && now < s.last.StopAt {
			return min(checkEvery, s.last.StopAt-now)
		}
		s.isOverdue, s.hasOrphans = !t.hasExited, t.hasExited
		s.stop()
	}
	if t.hasExited && !s.hasToldAll {
		s.hasToldAll = true
		t.signalAll(syscall.SIGTERM)
	}
	if now >= min(s.graceEnd, s.last.KillAt) {
		t.signalAll(syscall.SIGKILL)
	}
	return stoppingCheckEvery
}
