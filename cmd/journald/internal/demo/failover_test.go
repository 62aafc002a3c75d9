package demo

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMain(m *testing.M) {
	if len(os.Args) != 4 || os.Args[1] != "worker" {
		os.Exit(m.Run())
	}
	if err := Work(context.Background(), os.Args[2], os.Args[3], os.Stdin, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func TestFailover(t *testing.T) {
	temp := t.TempDir()
	t.Setenv("TMPDIR", temp)
	var out strings.Builder
	require.NoError(t, Failover(t.Context(), &out, []string{os.Args[0], "worker"}))
	requireNarrow(t, out.String())

	leaders := regexp.MustCompile(`(web-\d) +process \d+ +leads`).FindAllStringSubmatch(out.String(), -1)
	require.Len(t, leaders, 2)
	require.NotEqual(t, leaders[0][1], leaders[1][1])
	require.Contains(t, out.String(), leaders[0][1]+" is killed")
	require.Contains(t, out.String(), "has led since")

	for _, match := range regexp.MustCompile(`process (\d+)`).FindAllStringSubmatch(out.String(), -1) {
		pid, err := strconv.Atoi(match[1])
		require.NoError(t, err)
		process, err := os.FindProcess(pid)
		require.NoError(t, err)
		require.ErrorIs(t, process.Signal(syscall.Signal(0)), os.ErrProcessDone)
	}
	left, err := os.ReadDir(temp)
	require.NoError(t, err)
	require.Empty(t, left)
}

func TestFailoverReportsAFailedWorker(t *testing.T) {
	err := Failover(t.Context(), t.Output(), []string{"sh", "-c", "echo no memory >&2; exit 7"})
	require.ErrorContains(t, err, "exit status 7: no memory")
}
