package testenv

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv/wait"
)

// idle starts a program that runs until it is killed, and returns it when its
// process id is on file.
func idle(t *testing.T, r *reaper) *process {
	t.Helper()
	p, err := r.start("idle", t.Output(), "tail", "-f", os.DevNull)
	require.NoError(t, err)
	wait.Until(t, "the process is listed", func() bool { return slices.Equal([]int{p.cmd.Process.Pid}, pids(t, r.dir)) })
	return p
}

func TestReaperKillsWhatTheOwnerLeft(t *testing.T) {
	r, err := startReaper()
	require.NoError(t, err)
	p := idle(t, r)

	require.NoError(t, r.owner.Close(), "the system does this when the owner ends")
	<-p.exited
	var exit *exec.ExitError
	require.ErrorAs(t, p.err, &exit)
	require.Equal(t, syscall.SIGKILL, exit.Sys().(syscall.WaitStatus).Signal())
	require.NoError(t, r.cmd.Wait())
	require.NoDirExists(t, r.dir)
}

// TestReaperForgetsEndedProcesses ends a process. The system may then give its
// process id to another program, which the reaper must not kill.
func TestReaperForgetsEndedProcesses(t *testing.T) {
	r, err := startReaper()
	require.NoError(t, err)
	require.NoError(t, idle(t, r).kill())
	require.Empty(t, pids(t, r.dir))
	require.NoError(t, r.reap())
	require.NoDirExists(t, r.dir)
}

// pids returns the process ids that are on file in dir. It leaves out a file that
// a process has created and not written yet.
func pids(t *testing.T, dir string) []int {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "*.pid"))
	require.NoError(t, err)
	var pids []int
	for _, file := range files {
		content, err := os.ReadFile(file)
		require.NoError(t, err)
		if len(content) == 0 {
			continue
		}
		pid, err := strconv.Atoi(strings.TrimSpace(string(content)))
		require.NoError(t, err)
		pids = append(pids, pid)
	}
	return pids
}
