// Package job runs a command for as long as a lease holds, and makes sure that it
// has ended, with its children, before the lease does.
//
// The process that renews the lease may be killed or frozen. So on Unix a second
// one, the guard, is the command's parent:
//
//	journald run --deadlines--> guard --signals--> command, and its children
//
// Deadlines are readings of a clock that both share, so a message that was held up
// can't prolong anything. On Linux the kernel in turn guards the guard.
//
// [Work] is for a program that runs by itself, as beside `journald agent`. One guard
// gets the same deadlines for all terms of an agent, but calls a hook in place of the signals.
package job

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"time"

	"github.com/leadership-journal/journald/internal/lib/bootclock"
)

// GuardCommand is the first argument with which the program must call [Guard].
const GuardCommand = "run-guard"

// ErrCannotRun is the error of [Guard] after which the program must exit with [ExitCannotRun].
var ErrCannotRun = errors.New("can't start")

// ExitCannotRun is a shell's code for a command that can't be executed.
const ExitCannotRun = 126

// ErrStopped means that the command was stopped because its lease ran low.
var ErrStopped = errors.New("the command was stopped before its lease could end")

// ErrGuardEnded comes with ErrStopped if the command was killed because it had lost its guard.
var ErrGuardEnded = errors.New("its guard has ended")

// Lease returns the time until another holder may start, and the duration of a whole lease.
type Lease func() (left, whole time.Duration)

// Job is a command, which gets the descriptors and ignored signals that this process was started with.
// This process keeps its own copies, so a pipe stays open until it exits too.
type Job struct {
	Command []string
	Env     []string
	Lease   Lease
	Grace   time.Duration // from the request to stop until the kill, if the lease lasts that long

	// IsMixed sends the stop signal to the command alone, and SIGTERM to its children when it has ended.
	IsMixed bool

	// Will is returned by [Guard] if this process is killed.
	Will []byte

	StopSignal func() syscall.Signal
	Signals    <-chan os.Signal // passed on to the command
}

// order is a message to the supervisor. Each has all deadlines.
type order struct {
	StopAt, KillAt time.Duration // by the boot clock
	Grace          time.Duration
	Signal         int32 // to pass on, or 0
	StopSignal     int32
	Ignored        signalSet
	Stops          bool // begins the grace
	IsMixed        bool
	IsLast         bool   // the outcome has arrived
	WillSize       uint32 // of the will that follows the first order
}

// Exit tells how a command has ended.
type Exit struct {
	Code        int32 // as a shell reports it
	Signal      int32 // that has killed it, or 0
	Interrupted bool  // by Ctrl-C at its terminal, or by a SIGQUIT that was passed on
	HasOrphans  bool  // it has ended by itself, and left processes that had to be stopped
}

// String returns what the command did, such as "exited with code 3".
func (e Exit) String() string {
	if e.Signal != 0 {
		return "was killed by " + signalName(syscall.Signal(e.Signal))
	}
	return fmt.Sprint("exited with code ", e.Code)
}

func killedBy(s syscall.Signal) Exit { return Exit{Code: 128 + int32(s), Signal: int32(s)} }

// outcome is the supervisor's last word.
type outcome struct {
	Exit    Exit
	Stopped bool // by a deadline
}

func (o outcome) result() (Exit, error) {
	if o.Stopped {
		return o.Exit, ErrStopped
	}
	return o.Exit, nil
}

// deadlines leaves the work the last third of its lease to stop, less a margin for the kill.
func (l Lease) deadlines() order {
	now := bootclock.Now() // first, so that a freeze between the two readings shortens the lease
	left, whole := l()
	return order{StopAt: now + left - whole/3, KillAt: now + left - whole/10}
}

func (l Lease) feedEvery() time.Duration {
	_, whole := l()
	return min(max(whole/60, time.Millisecond), time.Second)
}

func (j *Job) order() order {
	o := j.Lease.deadlines()
	o.Grace, o.StopSignal, o.Ignored, o.IsMixed = j.Grace, int32(j.StopSignal()), ignoredAtStart(), j.IsMixed
	return o
}

// feed sends orders until done is closed.
func (j *Job) feed(ctx context.Context, done <-chan struct{}, send func(order)) {
	ticker := time.NewTicker(j.Lease.feedEvery())
	defer ticker.Stop()
	for stop := ctx.Done(); ; {
		var signal syscall.Signal
		stops := false
		select {
		case <-done:
			return
		case <-ticker.C:
		case s := <-j.Signals:
			signal, _ = s.(syscall.Signal)
		case <-stop:
			stop, stops = nil, true
		}
		o := j.order()
		o.Signal, o.Stops = int32(signal), stops
		send(o)
	}
}
