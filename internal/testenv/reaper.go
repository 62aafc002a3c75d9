package testenv

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
)

// reapScript blocks until its standard input is closed, and then cleans up the
// directory $1. It ignores signals, so that it survives the Ctrl-C that ends
// the tests.
const reapScript = `trap "" HUP INT TERM
cat > /dev/null
for pid in $(cat "$1"/*.pid 2> /dev/null); do kill -KILL "$pid" 2> /dev/null; done
rm -rf "$1"`

// reaper cleans up after a test process that can't do so itself, as after a
// timeout or SIGKILL, when no cleanup function runs.
//
// It is a shell process that reads a pipe from the test process. The kernel
// closes that pipe however the test process ends. The reaper then kills each
// process that has a PID file in dir, and removes dir.
type reaper struct {
	dir   string
	cmd   *exec.Cmd
	owner io.Closer // the test process's end of the pipe
}

func startReaper() (*reaper, error) {
	dir, err := os.MkdirTemp("", "journald-testenv-")
	if err != nil {
		return nil, err
	}

	cmd := exec.Command("/bin/sh", "-c", reapScript, "reaper", dir)
	owner, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("starting the reaper: %w", err), os.RemoveAll(dir))
	}
	return &reaper{dir: dir, cmd: cmd, owner: owner}, nil
}

// reap triggers the cleanup now, and waits until it is done.
func (r *reaper) reap() error {
	return errors.Join(r.owner.Close(), r.cmd.Wait())
}
