//go:build unix

package job

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/leadership-journal/journald/internal/lib/bootclock"
)

// Notify has the signals that are meant for the command sent to c.
func Notify(c chan<- os.Signal) {
	signal.Notify(c, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGWINCH, syscall.SIGALRM)
}

// Run runs the command until it ends, ctx ends or the lease runs low. It returns the
// exit code when all of its processes have ended.
func (j *Job) Run(ctx context.Context) (Exit, error) {
	guard, orders, reports, err := j.startGuard()
	if err != nil {
		return Exit{}, fmt.Errorf("start the guard of the command: %w", err)
	}
	done := make(chan struct{})
	var feeder sync.WaitGroup
	send := func(value any) { _ = binary.Write(orders, binary.NativeEndian, value) } // a lost guard shows below
	feeder.Go(func() {
		first := j.order()
		first.WillSize = uint32(len(j.Will))
		send(first)
		send(j.Will)
		j.feed(ctx, done, func(o order) { send(o) })
	})

	var group int32
	var result outcome
	lost := errors.Join(binary.Read(reports, binary.NativeEndian, &group), binary.Read(reports, binary.NativeEndian, &result))
	close(done)
	feeder.Wait()
	send(order{IsLast: true})
	err = errors.Join(orders.Close(), reports.Close())
	state, waitErr := guard.Wait()
	if lost == nil {
		return result.result()
	}

	for make(strays).signalAll(int(group), syscall.SIGKILL) {
		time.Sleep(stoppingCheckEvery)
	}
	return killedBy(syscall.SIGKILL), errors.Join(fmt.Errorf("%w: %w: %s", ErrStopped, ErrGuardEnded, state), err, waitErr)
}

func (j *Job) startGuard() (guard *os.Process, orders, reports *os.File, err error) {
	path, err := ownProgram()
	if err := errors.Join(err, adoptOrphans()); err != nil {
		return nil, nil, nil, err
	}
	guardsOrders, orders, err := os.Pipe()
	if err != nil {
		return nil, nil, nil, err
	}
	reports, guardsReports, err := os.Pipe()
	if err != nil {
		return nil, nil, nil, errors.Join(err, orders.Close(), guardsOrders.Close())
	}
	guard, err = j.forkGuard(path, guardsOrders.Fd(), guardsReports.Fd())
	if err := errors.Join(err, guardsOrders.Close(), guardsReports.Close()); err != nil {
		return nil, nil, nil, errors.Join(err, orders.Close(), reports.Close())
	}
	return guard, orders, reports, nil
}

// forkGuard passes the descriptors over which the guard reads orders, and writes the
// command's process group and later its outcome. Its first argument has their numbers.
func (j *Job) forkGuard(path string, orders, reports uintptr) (*os.Process, error) {
	files, err := descriptorsWith(orders, reports)
	if err != nil {
		return nil, err
	}
	args := append([]string{os.Args[0], GuardCommand, fmt.Sprintf("%d,%d", orders, reports)}, j.Command...)
	pid, err := syscall.ForkExec(path, args, &syscall.ProcAttr{
		Env: (&exec.Cmd{Env: j.Env}).Environ(), Files: files, // of two variables with one name the last counts
		Sys: &syscall.SysProcAttr{Setpgid: true}, // a signal to the caller's group spares it
	})
	if err != nil {
		return nil, err
	}
	return os.FindProcess(pid)
}

var errNoParent = errors.New(GuardCommand + " is started by `journald run`")

// Guard is the work of the guard's process, which must exit afterwards. It returns the
// job's will if it has proof that its parent and all processes of the command have ended.
func Guard(args []string) (will []byte, err error) {
	var orders, reports uintptr
	var ignored signalSet
	if len(args) < 2 {
		return nil, errNoParent
	} else if _, err := fmt.Sscanf(args[0], launcherFlag, &ignored); err == nil {
		return nil, launch(args[1:], ignored)
	} else if _, err := fmt.Sscanf(args[0], "%d,%d", &orders, &reports); err != nil {
		return nil, errNoParent
	}
	syscall.CloseOnExec(int(orders))
	syscall.CloseOnExec(int(reports))
	return guardCommand(args[1:], os.NewFile(orders, "orders"), os.NewFile(reports, "reports"))
}

func guardCommand(command []string, in, out *os.File) (will []byte, err error) {
	report := func(value any) { _ = binary.Write(out, binary.NativeEndian, value) } // the reader may have been killed

	// systemd signals all processes of a unit. Ignored signals would be inherited, so they are caught.
	dropped := make(chan os.Signal, 1)
	signal.Notify(dropped, syscall.SIGINT, syscall.SIGTERM, syscall.SIGPIPE)
	Notify(dropped)

	var first order
	if binary.Read(in, binary.NativeEndian, &first) != nil {
		return nil, errNoParent
	}
	will = make([]byte, first.WillSize)
	if _, err := io.ReadFull(in, will); err != nil {
		return nil, errNoParent
	}
	fuse, err := newFuse()
	if err != nil {
		fmt.Fprintln(os.Stderr, "journald: the command would outlast a frozen guard:", err)
	}
	fuse.set(first)
	if bootclock.Now() >= first.StopAt {
		report(int32(0))
		report(outcome{Stopped: true})
		return nil, nil
	}

	t, err := startTree(command, first.Ignored)
	if err != nil {
		report(int32(0))
		report(outcome{Exit: Exit{Code: ExitCannotRun}})
		return nil, err
	}
	report(int32(t.pid))

	orders := make(chan order)
	go func() { // ends with the process
		defer close(orders)
		for o := first; binary.Read(in, binary.NativeEndian, &o) == nil; orders <- o {
			fuse.set(o)
		}
	}()
	result := supervise(t, first, orders)
	if passTerminal(t.pid, t.callersGroup) && result.Exit.Code == killedBy(syscall.SIGINT).Code {
		result.Exit.Interrupted = true
	}
	report(result)
	if !seesAllDescendants || saysGoodbye(orders) {
		return nil, nil
	}
	return will, nil
}

// saysGoodbye is false if the parent dies, which may be just after the command if both are killed.
func saysGoodbye(orders <-chan order) bool {
	for o := range orders {
		if o.IsLast {
			return true
		}
	}
	return false
}
