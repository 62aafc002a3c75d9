//go:build unix && !linux

package job

import (
	"context"
	"os"
	"syscall"
)

// These systems have process groups, and none of the other means of kernel_linux.go.

func (strays) signalAll(group int, s syscall.Signal) (isAlive bool) {
	return group != 0 && syscall.Kill(-group, s) == nil
}

const descriptorDir, seesAllDescendants = "/dev/fd", false

func tryExec(string) error               { return nil }
func ownProgram() (string, error)        { return os.Executable() }
func adoptOrphans() error                { return nil }
func dieWithParent(*syscall.SysProcAttr) {}
func tieToThisProcess(int) error         { return nil }

type fuse struct{}

func newFuse() (*fuse, error) { return nil, nil }
func (*fuse) set(order)       {}

// ReapOrphans returns at once, since this process inherits none.
func ReapOrphans(context.Context) {}

const systemSignals = 32

func prepareExec(ignored signalSet) error {
	ignoreAll(ignored)
	return nil
}
