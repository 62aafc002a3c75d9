//go:build unix

package job

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// This file starts a command by the rules of execvp(3), with all that it would inherit from the caller of `journald run`.

const shell = "/bin/sh"

// lookPath also searches relative directories, and tells a file that is not executable from none.
func lookPath(name string) (string, error) {
	if strings.Contains(name, "/") {
		return exec.LookPath(name)
	}
	var failure error = &exec.Error{Name: name, Err: exec.ErrNotFound}
	for _, dir := range filepath.SplitList(cmp.Or(os.Getenv("PATH"), "/bin:/usr/bin")) {
		path, err := exec.LookPath(cmp.Or(dir, ".") + "/" + name)
		if err == nil {
			return path, nil
		} else if _, statErr := os.Stat(filepath.Join(dir, name)); statErr == nil && errors.Is(err, fs.ErrPermission) {
			failure = err
		}
	}
	return "", failure
}

// firstLine returns nothing for a file that may only be executed.
func firstLine(path string) string {
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer func() { _ = file.Close() }()              // it was only read
	head, _ := io.ReadAll(io.LimitReader(file, 256)) // exec reports a file that can't be read
	line, _, _ := bytes.Cut(head, []byte("\n"))
	return string(line)
}

// isPlainScript reports whether exec has refused a text without #!, which is then meant for the shell.
func isPlainScript(path string, err error) bool {
	return errors.Is(err, syscall.ENOEXEC) && !strings.Contains(firstLine(path), "\x00")
}

// Check returns the error with which a program would fail to start. It runs none of it.
func Check(name string) error {
	path, err := lookPath(name)
	if err != nil {
		return err
	}
	if line, isScript := strings.CutPrefix(firstLine(path), "#!"); isScript {
		if err := checkInterpreter(strings.FieldsFunc(line, func(r rune) bool { return r == ' ' || r == '\t' })); err != nil {
			return fmt.Errorf("the interpreter of %s: %w", path, err)
		}
	}
	if err := tryExec(path); err != nil && !isPlainScript(path, err) {
		return fmt.Errorf("%s can't be loaded on this system: %w", path, err)
	}
	return nil
}

func checkInterpreter(words []string) (err error) {
	if len(words) > 0 {
		_, err = lookPath(words[0])
	}
	if err == nil && len(words) == 2 && filepath.Base(words[0]) == "env" && words[1][0] != '-' {
		_, err = lookPath(words[1])
	}
	return err
}

// forkExec starts the command in the guard.
func forkExec(command []string, ignored signalSet, attributes *syscall.SysProcAttr) (pid int, err error) {
	if err := takeVariables(); err != nil {
		return 0, err
	}
	inherited := ignored & signalsWhere(canGuardIgnore)
	ignoreAll(inherited)
	process := &syscall.ProcAttr{Env: os.Environ(), Files: []uintptr{0, 1, 2}, Sys: attributes}
	if inherited != ignored || len(variablesNaming(os.Getpid())) > 0 {
		path, err := ownProgram()
		if err != nil {
			return 0, err
		}
		return syscall.ForkExec(path, append([]string{os.Args[0], GuardCommand, fmt.Sprintf(launcherFlag, ignored)}, command...), process)
	}
	err = execvp(command, func(path string, args []string) (err error) {
		pid, err = syscall.ForkExec(path, args, process)
		return err
	})
	return pid, err
}

func execvp(command []string, start func(path string, args []string) error) error {
	path, err := lookPath(command[0])
	if err != nil {
		return err
	}
	if err = start(path, command); isPlainScript(path, err) {
		return start(shell, append([]string{shell, path}, command[1:]...))
	}
	return err
}

func ignoreAll(set signalSet) {
	for s := range syscall.Signal(signalCount) {
		if set.has(s) {
			signal.Ignore(s)
		}
	}
}

// descriptorsWith returns the files for a child that gets these and all inherited descriptors, under the same numbers.
func descriptorsWith(more ...uintptr) ([]uintptr, error) {
	entries, err := os.ReadDir(descriptorDir)
	if err != nil {
		return nil, err
	}
	for _, entry := range entries {
		if fd, err := strconv.ParseUint(entry.Name(), 10, 31); err == nil {
			if flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFD, 0); err == nil && flags&unix.FD_CLOEXEC == 0 {
				more = append(more, uintptr(fd))
			}
		}
	}
	const closed = ^uintptr(0)
	files := slices.Repeat([]uintptr{closed}, int(slices.Max(more))+1)
	for _, fd := range more {
		files[fd] = fd
	}
	return files, nil
}

// ParseSignal takes a number or a name, such as QUIT or SIGQUIT.
func ParseSignal(text string) (syscall.Signal, error) {
	s := unix.SignalNum("SIG" + strings.TrimPrefix(strings.ToUpper(text), "SIG"))
	if number, err := strconv.ParseUint(text, 10, 6); err == nil {
		s = syscall.Signal(number)
	}
	if s == 0 || s == syscall.SIGSTOP {
		return 0, errors.New("it is no signal that ends a program, such as TERM, INT or QUIT")
	}
	return s, nil
}
