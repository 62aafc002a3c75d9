// Package program runs other programs with limits. It uses no shell. It starts
// each program in its own process group, kills the whole group at a timeout,
// and keeps only the end of the output, without passwords.
package program

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
)

// Program describes a program to run.
type Program struct {
	Command []string // the program, followed by its arguments
	Dir     string   // working directory; if empty, that of this process
	Env     []string // NAME=value pairs, added to the environment of this process
	Input   []byte   // standard input

	// OmitOutput keeps the program's output out of errors.
	OmitOutput bool
}

type onStartKey struct{}

// WithOnStart returns a context under which [Program.Run] tells the id of each process that it has started.
// On Unix that is also the id of its process group.
func WithOnStart(ctx context.Context, onStart func(pid int)) context.Context {
	return context.WithValue(ctx, onStartKey{}, onStart)
}

// Find returns an error if a command's program does not exist. The program is a
// path with a slash, or a name that is looked up in PATH.
func Find(command []string) error {
	if len(command) == 0 || command[0] == "" {
		return errors.New("there is no command to run")
	}
	_, err := exec.LookPath(command[0])
	return err
}

// Run runs the program until it exits or ctx ends. The error has the exit
// status, if that is not 0, and the end of the output.
//
// If Run returns an error, it has killed the program's process group, and so
// the processes that the program has started. If one of these still holds the
// output when the program has exited, Run waits for up to three seconds, and
// then returns an error.
//
// On Linux and Windows the program is killed if this process dies, so that it
// can't act after a successor of this process has started. Only Windows also
// kills the program's children then.
func (p Program) Run(ctx context.Context) error {
	_, err := p.Output(ctx)
	return err
}

// Output is [Program.Run], and also returns the last 4 KiB that a successful program has printed, with any secrets in them.
func (p Program) Output(ctx context.Context) (string, error) {
	output, sink, err := collectOutput(append(os.Environ(), p.Env...))
	if err != nil {
		return "", fmt.Errorf("%s: %w", p.name(), err)
	}
	cmd := exec.CommandContext(ctx, p.Command[0], p.Command[1:]...)
	cmd.Dir = p.Dir
	cmd.Stdout = sink
	cmd.Stderr = sink
	cmd.WaitDelay = waitAfterFailure // for input that nobody reads
	if p.Input != nil {
		cmd.Stdin = bytes.NewReader(p.Input)
	}
	if len(p.Env) > 0 {
		cmd.Env = append(cmd.Environ(), p.Env...)
	}

	// The program is killed when the thread that has started it ends; see
	// killWithParent. So keep this goroutine on its thread.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	release, err := startGroup(cmd)
	_ = sink.Close() // the program has its own copy, and nothing was written to this one
	if err != nil {
		return "", fmt.Errorf("%s: %w", p.name(), err)
	}
	if onStart, isSet := ctx.Value(onStartKey{}).(func(int)); isSet {
		onStart(cmd.Process.Pid)
	}
	if err = cmd.Wait(); err == nil || errors.Is(err, exec.ErrWaitDelay) {
		err = output.awaitEnd(ctx)
	}

	// Kill any children that the program left behind. startGroup has made
	// Cancel signal the whole group.
	if err != nil {
		if killErr := cmd.Cancel(); killErr != nil && !errors.Is(killErr, os.ErrProcessDone) {
			err = fmt.Errorf("%w; killing what it left behind: %w", err, killErr)
		}
	}

	text := output.finish()
	switch err := errors.Join(err, release()); {
	case err == nil:
		return string(output.tail.data), nil
	case p.OmitOutput:
		return "", fmt.Errorf("%s: %w", p.name(), err)
	default:
		return "", fmt.Errorf("%s: %w: %s", p.name(), err, text)
	}
}
