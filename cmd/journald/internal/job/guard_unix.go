//go:build unix

package job

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/leadership-journal/journald/internal/lib/bootclock"
)

// Over these descriptors the guard reads orders, and writes the command's process
// group and later its outcome.
const ordersFD, reportsFD = 3, 4

// exitCannotRun is a shell's code for a command that can't be executed.
const exitCannotRun = 126

// Notify has the signals that are meant for the command sent to c.
func Notify(c chan<- os.Signal) {
	signal.Notify(c, syscall.SIGHUP, syscall.SIGQUIT, syscall.SIGUSR1, syscall.SIGUSR2, syscall.SIGWINCH)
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
	feeder.Go(func() {
		send := func(o order) { _ = binary.Write(orders, binary.NativeEndian, o) } // a lost guard shows below
		send(j.order())
		j.feed(ctx, done, send)
	})

	var group int32
	var result outcome
	lost := errors.Join(binary.Read(reports, binary.NativeEndian, &group), binary.Read(reports, binary.NativeEndian, &result))
	close(done)
	err = errors.Join(orders.Close(), reports.Close(), guard.Wait())
	feeder.Wait()
	if lost == nil {
		return result.result()
	}

	for signalAll(int(group), syscall.SIGKILL) {
		time.Sleep(stoppingCheckEvery)
	}
	return killedBy(syscall.SIGKILL), fmt.Errorf("%w: its guard has ended: %w", ErrStopped, err)
}

func (j *Job) startGuard() (guard *exec.Cmd, orders, reports *os.File, err error) {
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
	guard = &exec.Cmd{
		Path: path, Args: append([]string{os.Args[0], GuardCommand}, j.Command...), Env: j.Env,
		Stdin: os.Stdin, Stdout: os.Stdout, Stderr: os.Stderr, ExtraFiles: []*os.File{guardsOrders, guardsReports},
		SysProcAttr: &syscall.SysProcAttr{Setpgid: true}, // a signal to the caller's group spares it
	}
	if err := errors.Join(guard.Start(), guardsOrders.Close(), guardsReports.Close()); err != nil {
		return nil, nil, nil, errors.Join(err, orders.Close(), reports.Close())
	}
	return guard, orders, reports, nil
}

// Guard is the whole work of the guard's process, which must exit afterwards.
func Guard(command []string) error {
	syscall.CloseOnExec(ordersFD)
	syscall.CloseOnExec(reportsFD)
	in, out := os.NewFile(ordersFD, "orders"), os.NewFile(reportsFD, "reports")
	report := func(value any) { _ = binary.Write(out, binary.NativeEndian, value) } // the reader may have been killed

	// systemd signals all processes of a unit. Ignored signals would be inherited, so they are caught.
	dropped := make(chan os.Signal, 1)
	signal.Notify(dropped, syscall.SIGINT, syscall.SIGTERM, syscall.SIGPIPE)
	Notify(dropped)

	var first order
	if len(command) == 0 || binary.Read(in, binary.NativeEndian, &first) != nil {
		return errors.New(GuardCommand + " is started by `journald run`")
	}
	fuse, err := newFuse()
	if err != nil {
		fmt.Fprintln(os.Stderr, "journald: the command would outlast a frozen guard:", err)
	}
	fuse.set(first)
	if bootclock.Now() >= first.StopAt {
		report(int32(0))
		report(outcome{Stopped: true})
		return nil
	}

	t, err := startTree(command)
	if err != nil {
		report(int32(0))
		report(outcome{Exit: Exit{Code: exitCannotRun}})
		return err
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
	result.Exit.Interrupted = passTerminal(t.pid, t.callersGroup) && result.Exit.Code == killedBy(syscall.SIGINT).Code
	report(result)
	return nil
}
