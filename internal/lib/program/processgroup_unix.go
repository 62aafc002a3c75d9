//go:build unix

package program

import (
	"errors"
	"os"
	"os/exec"
	"syscall"
)

// startGroup starts the program in a new process group, and makes Cancel kill
// the whole group. There is nothing to release on this system.
func startGroup(cmd *exec.Cmd) (release func() error, err error) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	killWithParent(cmd.SysProcAttr)
	cmd.Cancel = func() error {
		err := syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		if errors.Is(err, syscall.ESRCH) {
			return os.ErrProcessDone
		}
		return err
	}
	return func() error { return nil }, cmd.Start()
}
