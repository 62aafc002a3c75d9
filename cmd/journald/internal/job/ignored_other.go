//go:build !unix || !(cgo || sigactions)

package job

import (
	"os/signal"
	"syscall"
)

// startIgnored is read before anything catches a signal. Go reports only SIGHUP and SIGINT.
var startIgnored = signalsWhere(func(s syscall.Signal) bool { return signal.Ignored(s) }) //nolint:gochecknoglobals // never changes

func ignoredAtStart() signalSet { return startIgnored }
