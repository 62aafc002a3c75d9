//go:build unix && cgo && !sigactions

package job

/*
#include <signal.h>

static char ignored[NSIG];

__attribute__((constructor)) static void readActions(void) {
	struct sigaction action;
	for (int s = 1; s < NSIG; s++) {
		ignored[s] = sigaction(s, 0, &action) == 0 && action.sa_handler == SIG_IGN;
	}
}

static int wasIgnored(int s) { return s < NSIG && ignored[s]; }
*/
import "C"

import "syscall"

func ignoredAtStart() signalSet {
	return signalsWhere(func(s syscall.Signal) bool { return C.wasIgnored(C.int(s)) != 0 })
}
