package job

import (
	"os/exec"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestKnownDaemonIsKilledWithoutASearch(t *testing.T) {
	start := func() *exec.Cmd {
		c := exec.CommandContext(t.Context(), "sleep", "60")
		c.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
		require.NoError(t, c.Start())
		return c
	}
	command, daemon, stranger, known := start(), start(), start(), strays{}
	require.True(t, known.signalAll(command.Process.Pid, 0))
	known[stranger.Process.Pid]++ // it has got the id of one that has ended

	known.kill()
	require.EqualError(t, daemon.Wait(), "signal: killed")
	known.signalAll(command.Process.Pid, syscall.SIGTERM)
	require.EqualError(t, stranger.Wait(), "signal: terminated")
	require.EqualError(t, command.Wait(), "signal: terminated")
}
