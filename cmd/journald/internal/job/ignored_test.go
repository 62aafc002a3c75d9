//go:build unix && (cgo || sigactions)

package job

import (
	"os"
	"os/exec"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSignalsThatTheRuntimeReplacesAreKnown(t *testing.T) {
	if os.Getenv("IS_CHILD") == "" {
		out, err := exec.Command(shell, "-c", `trap '' PIPE TERM; IS_CHILD=1 exec "$0" -test.run "$1"`, os.Args[0], t.Name()).CombinedOutput()
		require.NoError(t, err, "%s", out)
		return
	}
	require.True(t, WasIgnored(syscall.SIGPIPE))
	require.True(t, WasIgnored(syscall.SIGTERM))
	require.False(t, WasIgnored(syscall.SIGUSR1))
}
