package job

import (
	"os/signal"
	"syscall"
)

// startIgnored has the two signals that Go tells of, from before anything catches them. Those of job control
// stay ignored by themselves. Of all others, the runtime replaces the handler before any code can look at it.
var startIgnored = bitIfIgnored(syscall.SIGHUP) | bitIfIgnored(syscall.SIGINT) //nolint:gochecknoglobals // never changes

func bitIfIgnored(s syscall.Signal) signalSet {
	if signal.Ignored(s) {
		return 1 << s
	}
	return 0
}

func ignoredAtStart() signalSet { return startIgnored }
