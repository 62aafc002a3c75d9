//go:build unix

package job

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"syscall"
)

// Go runs no code between fork and exec. Where the command's process has to prepare itself, the guard
// starts this program once more as a launcher, which then becomes the command.

// launcherFlag takes the place of the guard's first argument, and has the signals to ignore.
const launcherFlag = "--exec=%x"

// actionIgnore is SIG_IGN.
const actionIgnore = 1

// canGuardIgnore is true for the signals that callers usually ignore, which then need no launcher. Some
// others are needed by the guard, such as SIGCHLD, or by its runtime.
func canGuardIgnore(s syscall.Signal) bool {
	return slices.Contains([]syscall.Signal{
		syscall.SIGHUP, syscall.SIGINT, syscall.SIGQUIT, syscall.SIGPIPE, syscall.SIGTERM, syscall.SIGUSR1, syscall.SIGUSR2,
		syscall.SIGXFSZ, syscall.SIGTSTP, syscall.SIGTTIN, syscall.SIGTTOU,
	}, s)
}

// variablesNaming returns the variables by which systemd gives its sockets or its watchdog to a process.
func variablesNaming(pid int) []string {
	return slices.DeleteFunc([]string{"LISTEN_PID", "WATCHDOG_PID"}, func(name string) bool { return os.Getenv(name) != strconv.Itoa(pid) })
}

// takeVariables makes those that name the parent name this process.
func takeVariables() error {
	for _, name := range variablesNaming(os.Getppid()) {
		if err := os.Setenv(name, strconv.Itoa(os.Getpid())); err != nil {
			return err
		}
	}
	return nil
}

// launch returns only if it fails.
func launch(command []string, ignored signalSet) error {
	if err := takeVariables(); err != nil {
		return err
	}
	if err := prepareExec(ignored); err != nil {
		return err
	}
	err := execvp(command, func(path string, args []string) error { return syscall.Exec(path, args, os.Environ()) })
	return fmt.Errorf("%w %s: %w", ErrCannotRun, command[0], err)
}
