package job

import (
	"errors"
	"os"
	"runtime"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/leadership-journal/journald/internal/lib/bootclock"
)

// ownProgram returns this very program, also after an upgrade has replaced its file.
func ownProgram() (string, error) {
	const path = "/proc/self/exe"
	_, err := os.Stat(path)
	return path, err
}

const descriptorDir = "/proc/self/fd"

// tryExec has the kernel load a program, and kills it before its first instruction, where a traced process stops.
// Only the kernel knows all reasons for a refusal, such as a missing loader or another architecture.
func tryExec(path string) error {
	runtime.LockOSThread() // the tracer is a thread
	defer runtime.UnlockOSThread()
	pid, err := syscall.ForkExec(path, []string{path}, &syscall.ProcAttr{Sys: &syscall.SysProcAttr{Ptrace: true, Pdeathsig: syscall.SIGKILL}})
	if errors.Is(err, syscall.ENOEXEC) || errors.Is(err, syscall.ENOENT) || errors.Is(err, syscall.ELIBBAD) || errors.Is(err, syscall.ELOOP) {
		return err
	} else if err != nil {
		return nil // tracing may be forbidden, which says nothing about the program
	}
	err = syscall.Kill(pid, syscall.SIGKILL)
	for isGone := false; err == nil && !isGone; {
		var status syscall.WaitStatus
		_, err = syscall.Wait4(pid, &status, 0, nil)
		isGone = !status.Stopped()
	}
	return err
}

// seesAllDescendants holds because of adoptOrphans.
const seesAllDescendants = true

// adoptOrphans keeps a process among the descendants when its parent has ended.
func adoptOrphans() error {
	return os.NewSyscallError("prctl", unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0))
}

func dieWithParent(attributes *syscall.SysProcAttr) {
	runtime.LockOSThread() // the parent is a thread: https://go.dev/issue/27505
	attributes.Pdeathsig = syscall.SIGKILL
}

// tieToThisProcess has the kernel kill a process group when this process ends in any way.
// Whichever end of a pipe is closed first, the owner of the other gets its signal for
// asynchronous I/O, and that can be SIGKILL. See F_SETOWN and F_SETSIG in fcntl(2).
func tieToThisProcess(group int) error {
	var ends [2]int
	if err := unix.Pipe2(ends[:], unix.O_CLOEXEC); err != nil {
		return os.NewSyscallError("pipe2", err)
	}
	for _, end := range ends {
		_, ownerErr := unix.FcntlInt(uintptr(end), unix.F_SETOWN, -group)
		_, signalErr := unix.FcntlInt(uintptr(end), unix.F_SETSIG, int(unix.SIGKILL))
		_, flagErr := unix.FcntlInt(uintptr(end), unix.F_SETFL, unix.O_ASYNC)
		if err := errors.Join(ownerErr, signalErr, flagErr); err != nil {
			return os.NewSyscallError("fcntl", err)
		}
	}
	return nil
}

// fuse is a timer of the kernel that kills this process, even if it is frozen. It may be nil.
type fuse struct{ id int32 }

func newFuse() (*fuse, error) {
	event := struct { // sigevent(3type), with SIGEV_SIGNAL
		_      uintptr
		signal int32
		_      [14]int32
	}{signal: int32(unix.SIGKILL)}
	f := new(fuse)
	_, _, errno := unix.Syscall(unix.SYS_TIMER_CREATE, unix.CLOCK_BOOTTIME, uintptr(unsafe.Pointer(&event)), uintptr(unsafe.Pointer(&f.id)))
	if errno != 0 {
		return nil, os.NewSyscallError("timer_create", errno)
	}
	return f, nil
}

// set makes the fuse blow about halfway between the kill and the end of the lease. If the
// kill is due already, the guard is about to do it, and the fuse stays as it is.
func (f *fuse) set(o order) {
	if f == nil || o.KillAt <= bootclock.Now() {
		return
	}
	at := unix.ItimerSpec{Value: unix.NsecToTimespec(int64(o.KillAt + (o.KillAt-o.StopAt)/5))}
	// A valid time can't fail, and the earlier one would stay.
	_, _, _ = unix.Syscall6(unix.SYS_TIMER_SETTIME, uintptr(f.id), unix.TIMER_ABSTIME, uintptr(unsafe.Pointer(&at)), 0, 0, 0)
}

const systemSignals = 65

// prepareExec ignores signals behind the back of the runtime, which refuses some. It also renews
// what dieWithParent has set, since exec keeps only the setting of the calling thread.
func prepareExec(ignored signalSet) error {
	runtime.LockOSThread()
	action := [8]uintptr{actionIgnore} // a sigaction without flags
	for s := range syscall.Signal(systemSignals) {
		if !ignored.has(s) {
			continue
		}
		_, _, errno := unix.RawSyscall6(unix.SYS_RT_SIGACTION, uintptr(s), uintptr(unsafe.Pointer(&action)), 0, unsafe.Sizeof(ignored), 0, 0)
		if errno != 0 {
			return os.NewSyscallError("rt_sigaction", errno)
		}
	}
	return os.NewSyscallError("prctl", unix.Prctl(unix.PR_SET_PDEATHSIG, uintptr(unix.SIGKILL), 0, 0, 0))
}
