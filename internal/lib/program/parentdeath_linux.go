package program

import "syscall"

// killWithParent makes the kernel kill the program when the thread that has
// started it ends. This happens at the latest when this process ends.
func killWithParent(attributes *syscall.SysProcAttr) { attributes.Pdeathsig = syscall.SIGKILL }
