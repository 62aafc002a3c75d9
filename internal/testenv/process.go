package testenv

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"
)

// registerScript writes its process ID to the file $0, and then execs the
// program, which keeps that ID. If the test process wrote the file instead, it
// could die between the start and the write, and leak the program.
const registerScript = `echo $$ > "$0" && exec "$@"`

// process is a child process that does not outlive the test process. While it
// runs, it has a PID file in the directory of a [reaper], which kills all such
// processes when the test process ends.
type process struct {
	cmd     *exec.Cmd
	pidFile string
	exited  chan struct{}
	err     error // result of Wait; valid once exited is closed
}

// start runs a program. The name must differ from those of the reaper's other
// running processes. The program's stdout and stderr go to output.
func (r *reaper) start(name string, output io.Writer, program string, args ...string) (*process, error) {
	pidFile := filepath.Join(r.dir, name+".pid")
	cmd := exec.Command("/bin/sh", append([]string{"-c", registerScript, pidFile, program}, args...)...)
	cmd.Dir = r.dir
	cmd.Stdout, cmd.Stderr = output, output
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("starting %s: %w", name, err)
	}

	p := &process{cmd: cmd, pidFile: pidFile, exited: make(chan struct{})}
	go p.wait()
	return p, nil
}

// wait waits for the process to exit, and removes its PID file. The system may
// reuse the ID, and the reaper must not kill an unrelated process.
func (p *process) wait() {
	err := p.cmd.Wait()
	// There is no file if the process was killed before it wrote it.
	if removeErr := os.Remove(p.pidFile); !errors.Is(removeErr, os.ErrNotExist) {
		err = errors.Join(err, removeErr)
	}
	p.err = err
	close(p.exited)
}

// running reports whether the process has not ended.
func (p *process) running() bool {
	select {
	case <-p.exited:
		return false
	default:
		return true
	}
}

// signal sends a signal. It returns an error if the process has ended.
func (p *process) signal(s os.Signal) error {
	if err := p.cmd.Process.Signal(s); err != nil {
		return fmt.Errorf("sending %s to process %d: %w", s, p.cmd.Process.Pid, err)
	}
	return nil
}

// kill sends SIGKILL and waits for the process to exit. It is not an error if
// the process has already exited.
func (p *process) kill() error {
	err := p.cmd.Process.Kill()
	if errors.Is(err, os.ErrProcessDone) {
		err = nil
	}
	if err == nil {
		<-p.exited
	}
	return err
}

// stop sends SIGTERM and waits for the process to end. After the timeout it
// kills the process and returns an error.
func (p *process) stop(timeout time.Duration) error {
	if !p.running() {
		return nil
	}
	if err := p.signal(syscall.SIGTERM); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return errors.Join(err, p.kill())
	}

	timer := time.NewTimer(timeout)
	defer timer.Stop()
	select {
	case <-p.exited:
		return nil
	case <-timer.C:
		err := fmt.Errorf("process %d did not end within %s", p.cmd.Process.Pid, timeout)
		return errors.Join(err, p.kill())
	}
}
