//go:build unix && !linux

package program

import "syscall"

// killWithParent does nothing on this system: the program continues if this
// process dies.
func killWithParent(*syscall.SysProcAttr) {}
