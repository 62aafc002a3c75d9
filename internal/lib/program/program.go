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
	"strings"
	"time"

	"github.com/leadership-journal/journald/internal/lib/redact"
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

const (
	maxOutput  = 256     // maximum size of the output in an error
	maxScanned = 4 << 10 // size of the output in which secrets are searched

	// outputTimeout is the time to wait after the end of the program, if
	// other processes still hold its output open.
	outputTimeout = 250 * time.Millisecond
)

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
// output when the program has exited, Run waits for a quarter of a second, and
// then returns an error.
//
// On Linux and Windows the program is killed if this process dies, so that it
// can't act after a successor of this process has started. Only Windows also
// kills the program's children then.
func (p Program) Run(ctx context.Context) error {
	output := &tailBuffer{size: maxScanned}
	cmd := exec.CommandContext(ctx, p.Command[0], p.Command[1:]...)
	cmd.Dir = p.Dir
	cmd.Stdout = output
	cmd.Stderr = output
	cmd.WaitDelay = outputTimeout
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
	if err != nil {
		return fmt.Errorf("%s: %w", p.Command[0], err)
	}
	err = cmd.Wait()
	if errors.Is(err, exec.ErrWaitDelay) {
		err = fmt.Errorf("it ended, and what it left behind holds its output: %w", err)
	}

	// Kill any children that the program left behind. startGroup has made
	// Cancel signal the whole group.
	if err != nil {
		if killErr := cmd.Cancel(); killErr != nil && !errors.Is(killErr, os.ErrProcessDone) {
			err = fmt.Errorf("%w; killing what it left behind: %w", err, killErr)
		}
	}

	switch err := errors.Join(err, release()); {
	case err == nil:
		return nil
	case p.OmitOutput:
		return fmt.Errorf("%s: %w", p.Command[0], err)
	default:
		return fmt.Errorf("%s: %w: %s", p.Command[0], err, output)
	}
}

// tailBuffer keeps the last size bytes that were written to it. It keeps more
// than String shows, because a secret is recognized by the text before it, such
// as "password=".
type tailBuffer struct {
	size  int
	data  []byte
	isCut bool // the beginning of the data was dropped
}

// Write implements [io.Writer]. It never fails.
func (b *tailBuffer) Write(data []byte) (int, error) {
	b.data = append(b.data, data[max(len(data)-b.size, 0):]...)
	b.isCut = b.isCut || len(data) > b.size || len(b.data) > b.size
	b.data = b.data[max(len(b.data)-b.size, 0):]
	return len(data), nil
}

// String returns the end of the data without its secrets. If there is no data,
// it says so.
func (b *tailBuffer) String() string {
	if len(b.data) == 0 {
		return "it printed nothing"
	}

	text := string(b.data)
	if b.isCut { // drop the first line, which may begin inside a secret
		_, text, _ = strings.Cut(text, "\n")
	}
	text = redact.Secrets(text)
	if b.isCut || len(text) > maxOutput {
		text = "…" + strings.ToValidUTF8(text[max(len(text)-maxOutput, 0):], "")
	}
	return text
}
