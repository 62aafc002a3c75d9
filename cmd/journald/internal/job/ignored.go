package job

import "syscall"

// The Go runtime replaces most inherited signal actions before any code of the program runs, and has no API for
// the old ones. So ignoredAtStart has a version for each kind of build:
//
//   - with the tag "sigactions", which releases and make use, it reads the actions that the runtime has saved;
//   - with cgo, as in a plain go install, a C constructor reads them before the runtime starts;
//   - with neither, it knows only what os/signal tells.

// signalSet has bit n-1 set for signal n, like the masks in /proc/PID/status.
type signalSet uint64

const signalCount = 65

func (set signalSet) has(s syscall.Signal) bool {
	return s > 0 && s < signalCount && set&(1<<(s-1)) != 0
}

func signalsWhere(matches func(syscall.Signal) bool) (set signalSet) {
	for s := syscall.Signal(1); s < signalCount; s++ {
		if matches(s) {
			set |= 1 << (s - 1)
		}
	}
	return set
}

// WasIgnored reports whether this process was started with a signal ignored, as by nohup.
func WasIgnored(s syscall.Signal) bool { return ignoredAtStart().has(s) }
