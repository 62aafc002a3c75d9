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
	if err := adoptOrphans(); err != nil {
		return Exit{}, fmt.Errorf("start the guard of the command: %w", err)
	}
	guard, orders, reports, err := startGuard(GuardCommand, j.Command, j.Env)
	if err != nil {
		return Exit{}, fmt.Errorf("start the guard of the command: %w", err)
	}
	done := make(chan struct{})
	var feeder sync.WaitGroup
	send := func(value any) { _ = binary.Write(orders, binary.NativeEndian, value) } // a lost guard shows below
	feeder.Go(func() {
		sendWill(send, j.order(), j.Will)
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

// startGuard starts this program with the pipes over which a guard reads orders and writes reports.
// The argument after the command has their numbers.
func startGuard(command string, args, env []string, files ...uintptr) (guard *os.Process, orders, reports *os.File, err error) {
	path, err := ownProgram()
	if err != nil {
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
	args = append([]string{os.Args[0], command, fmt.Sprintf(pipesFormat, guardsOrders.Fd(), guardsReports.Fd())}, args...)
	guard, err = forkGuard(path, args, env, append(files, guardsOrders.Fd(), guardsReports.Fd()))
	if err := errors.Join(err, guardsOrders.Close(), guardsReports.Close()); err != nil {
		return nil, nil, nil, errors.Join(err, orders.Close(), reports.Close())
	}
	return guard, orders, reports, nil
}

const pipesFormat = "%d,%d"

func forkGuard(path string, args, env []string, files []uintptr) (*os.Process, error) {
	files, err := descriptorsWith(files...)
	if err != nil {
		return nil, err
	}
	pid, err := syscall.ForkExec(path, args, &syscall.ProcAttr{
		Env: (&exec.Cmd{Env: env}).Environ(), Files: files, // of two variables with one name the last counts
		Sys: &syscall.SysProcAttr{Setpgid: true}, // a signal to the caller's group spares it
	})
	if err != nil {
		return nil, err
	}
	return os.FindProcess(pid)
}

var errNoParent = errors.New("a guard is started by `journald run` or `journald agent`")

func sendWill(send func(any), first order, will []byte) {
	first.WillSize = uint32(len(will))
	send(first)
	send(will)
}

// parent is a guard's side of the pipes.
type parent struct {
	orders, reports *os.File
	first           order
	will            []byte
}

// openParent opens the pipes that an argument names.
func openParent(pipes string) (*parent, error) {
	var orders, reports uintptr
	if _, err := fmt.Sscanf(pipes, pipesFormat, &orders, &reports); err != nil {
		return nil, errNoParent
	}
	p := &parent{orders: inherited(orders, "orders"), reports: inherited(reports, "reports")}

	// systemd signals all processes of a unit. Ignored signals would be inherited, so they are caught.
	dropped := make(chan os.Signal, 1)
	signal.Notify(dropped, syscall.SIGINT, syscall.SIGTERM, syscall.SIGPIPE)
	Notify(dropped)
	return p, nil
}

// meetParent also reads the first order and the will of a [Job].
func meetParent(pipes string) (*parent, error) {
	p, err := openParent(pipes)
	if err != nil {
		return nil, err
	}
	if binary.Read(p.orders, binary.NativeEndian, &p.first) != nil {
		return nil, errNoParent
	}
	p.will = make([]byte, p.first.WillSize)
	if _, err := io.ReadFull(p.orders, p.will); err != nil {
		return nil, errNoParent
	}
	return p, nil
}

// inherited returns a file that the guard's children don't get.
func inherited(descriptor uintptr, name string) *os.File {
	syscall.CloseOnExec(int(descriptor))
	return os.NewFile(descriptor, name)
}

func (p *parent) report(value any) { _ = binary.Write(p.reports, binary.NativeEndian, value) } // the reader may have been killed

// follow returns the orders after the first one, until the parent dies. It shows each to onOrder as soon as it arrives.
func (p *parent) follow(onOrder func(order)) <-chan order {
	orders := make(chan order)
	go func() { // ends with the process
		defer close(orders)
		for o := p.first; binary.Read(p.orders, binary.NativeEndian, &o) == nil; orders <- o {
			onOrder(o)
		}
	}()
	return orders
}

// Guard is the work of the guard's process, which must exit afterwards. It returns the
// job's will if it has proof that its parent and all processes of the command have ended.
//
// The parent's end shows as the end of its pipe, after which it can't start the command
// again. A frozen parent keeps the pipe open, and so gives no proof.
func Guard(args []string) (will []byte, err error) {
	var ignored signalSet
	if len(args) < 2 {
		return nil, errNoParent
	} else if _, err := fmt.Sscanf(args[0], launcherFlag, &ignored); err == nil {
		return nil, launch(args[1:], ignored)
	}
	p, err := meetParent(args[0])
	if err != nil {
		return nil, err
	}
	return guardCommand(args[1:], p)
}

// guardCommand reports the command's process group, and later its outcome.
func guardCommand(command []string, p *parent) (will []byte, err error) {
	first, report := p.first, p.report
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

	orders := p.follow(fuse.set)
	result := supervise(t, first, orders)
	if passTerminal(t.pid, t.callersGroup) && result.Exit.Code == killedBy(syscall.SIGINT).Code {
		result.Exit.Interrupted = true
	}
	report(result)
	if !seesAllDescendants || saysGoodbye(orders) {
		return nil, nil
	}
	return p.will, nil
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
