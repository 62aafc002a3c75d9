//go:build unix && sigactions

package job

import (
	"syscall"
	_ "unsafe" // for go:linkname
)

// savedActions is private to the runtime, so this file needs -ldflags=-checklinkname=0, and
// TestCommandInheritsWhatItWouldDirectly must pass with each new version of Go.
//
//go:linkname savedActions runtime.fwdSig
var savedActions [systemSignals]uintptr //nolint:gochecknoglobals // it is the runtime's

// ignoredAtStart leaves out the signals of job control, which the runtime neither saves nor replaces.
func ignoredAtStart() signalSet {
	return signalsWhere(func(s syscall.Signal) bool { return s < systemSignals && savedActions[s] == actionIgnore })
}
