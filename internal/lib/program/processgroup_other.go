//go:build !unix && !windows

package program

import "os/exec"

// startGroup starts the program. On this system Cancel does not kill its
// children.
func startGroup(cmd *exec.Cmd) (release func() error, err error) {
	return func() error { return nil }, cmd.Start()
}
