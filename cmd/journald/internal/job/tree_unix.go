//go:build unix

package job

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"
)

// tree is a command, which leads a process group, and the processes that it has started.
type tree struct {
	pid          int
	callersGroup int // that of `journald run`, which lends its terminal
	changed      chan os.Signal
	strays       strays

	hasExited bool // the command itself
	exit      Exit
}

// strays has the start times of the descendants that were seen outside the process group, by their ids.
type strays map[int]uint64

func startTree(command []string, ignored signalSet) (*tree, error) {
	group, err := syscall.Getpgid(os.Getppid())
	if err := errors.Join(err, adoptOrphans()); err != nil {
		return nil, err
	}
	t := &tree{strays: strays{}, callersGroup: group, changed: make(chan os.Signal, 1)}
	signal.Notify(t.changed, syscall.SIGCHLD)

	attributes := &syscall.SysProcAttr{Setpgid: true, Foreground: hasTerminal(group), Ctty: syscall.Stdin}
	dieWithParent(attributes)
	t.pid, err = forkExec(command, ignored, attributes)
	signal.Ignore(syscall.SIGTTOU) // or passing the terminal would stop this process
	if err != nil {
		return nil, fmt.Errorf("start %s: %w", command[0], err)
	}
	if err := tieToThisProcess(t.pid); err != nil {
		fmt.Fprintln(os.Stderr, "journald: the command's children would outlast a killed guard:", err)
	}
	return t, nil
}

// poll collects the children that have ended, and reports whether no process is left.
func (t *tree) poll() (isGone bool) {
	if !t.hasExited && passTerminal(t.callersGroup, t.pid) { // after a shell's fg
		t.signalAll(syscall.SIGCONT)
	}
	for {
		var status syscall.WaitStatus
		pid, err := syscall.Wait4(-1, &status, syscall.WNOHANG|syscall.WUNTRACED, nil)
		switch {
		case errors.Is(err, syscall.ECHILD):
			return seesAllDescendants || !t.strays.signalAll(t.pid, 0)
		case pid <= 0:
			return false
		case pid != t.pid:
		case status.Exited():
			t.hasExited, t.exit = true, Exit{Code: int32(status.ExitStatus())}
		case status.Signaled():
			t.hasExited, t.exit = true, killedBy(status.Signal())
		case status.StopSignal() == syscall.SIGTSTP: // Ctrl-Z would leave a leader that does nothing
			t.signalAll(syscall.SIGCONT)
		}
	}
}

func (t *tree) signal(s syscall.Signal) {
	if !t.hasExited {
		_ = syscall.Kill(t.pid, s) // it may just have ended
	}
}

func (t *tree) signalAll(s syscall.Signal) { t.strays.signalAll(t.pid, s) }

func signalName(s syscall.Signal) string { return cmp.Or(unix.SignalName(s), s.String()) }

// hasTerminal reports whether standard input is a terminal with this group in its foreground.
func hasTerminal(group int) bool {
	foreground, err := unix.IoctlGetInt(syscall.Stdin, unix.TIOCGPGRP)
	return err == nil && foreground == group
}

func passTerminal(from, to int) (passed bool) {
	return hasTerminal(from) && unix.IoctlSetPointerInt(syscall.Stdin, unix.TIOCSPGRP, to) == nil
}
