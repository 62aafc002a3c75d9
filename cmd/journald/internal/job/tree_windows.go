package job

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"sync"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"

	"github.com/leadership-journal/journald/internal/lib/program"
)

// tree is a command in a job object, which Windows ends with this process.
type tree struct {
	job     windows.Handle
	command *exec.Cmd
	changed chan struct{} // closed at the command's end

	hasExited bool
	exit      Exit
}

// Run runs the command until it ends, ctx ends or the lease runs low. It returns the
// exit code when all of its processes have ended.
func (j *Job) Run(ctx context.Context) (exit Exit, err error) {
	command := exec.CommandContext(context.WithoutCancel(ctx), j.Command[0], j.Command[1:]...)
	command.Env, command.Stdin, command.Stdout, command.Stderr = j.Env, os.Stdin, os.Stdout, os.Stderr
	job, err := program.StartJob(command)
	if err != nil {
		return Exit{}, fmt.Errorf("start %s: %w", j.Command[0], err)
	}

	exited, done, orders := make(chan struct{}), make(chan struct{}), make(chan order)
	var tasks sync.WaitGroup
	tasks.Go(func() {
		_ = command.Wait() // its state has the exit code
		close(exited)
	})
	tasks.Go(func() {
		j.feed(ctx, done, func(o order) {
			select {
			case orders <- o:
			case <-done:
			}
		})
	})
	exit, err = supervise(&tree{job: job, command: command, changed: exited}, j.order(), orders).result()
	close(done)
	tasks.Wait()
	return exit, errors.Join(err, windows.CloseHandle(job))
}

// poll reports whether no process is left.
func (t *tree) poll() (isGone bool) {
	select {
	case <-t.changed:
		t.changed, t.hasExited, t.exit = nil, true, Exit{Code: int32(t.command.ProcessState.ExitCode())}
	default:
	}
	var counts struct { // JOBOBJECT_BASIC_ACCOUNTING_INFORMATION
		_               [4]int64
		_, _, active, _ uint32
	}
	var pinner runtime.Pinner // the address is passed as an integer
	pinner.Pin(&counts)
	defer pinner.Unpin()
	err := windows.QueryInformationJobObject(t.job, windows.JobObjectBasicAccountingInformation,
		uintptr(unsafe.Pointer(&counts)), uint32(unsafe.Sizeof(counts)), nil)
	return t.hasExited && err == nil && counts.active == 0
}

// signalAll sends Ctrl-Break in place of a signal. Without a console it can only kill.
func (t *tree) signalAll(s syscall.Signal) {
	if s == syscall.SIGKILL || t.hasExited || windows.GenerateConsoleCtrlEvent(windows.CTRL_BREAK_EVENT, uint32(t.command.Process.Pid)) != nil {
		_ = windows.TerminateJobObject(t.job, 128+uint32(syscall.SIGKILL)) // it is repeated until poll agrees
	}
}

// signal can only ask for a stop, and Ctrl-Break always reaches the whole group.
func (t *tree) signal(s syscall.Signal) { t.signalAll(s) }

// Check returns the error with which a program would fail to start.
func Check(name string) error {
	_, err := exec.LookPath(name)
	return err
}

// ParseSignal fails, since Windows has no choice of signals.
func ParseSignal(string) (syscall.Signal, error) { return 0, errors.ErrUnsupported }

func signalName(s syscall.Signal) string { return s.String() }

// Notify does nothing, since Windows has no signals to pass on.
func Notify(chan<- os.Signal) {}

// ReapOrphans returns at once, since this process inherits none.
func ReapOrphans(context.Context) {}

// Guard is not used on Windows.
func Guard([]string) (will []byte, err error) { return nil, errors.ErrUnsupported }
