package witness

import (
	"bufio"
	"crypto/rand"
	"fmt"
	"io"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestMain(m *testing.M) {
	if len(os.Args) == 4 && os.Args[1] == "lead" {
		fmt.Fprintln(os.Stdout, lead(os.Args[2], os.Args[3]))
		_, _ = io.Copy(io.Discard, os.Stdin)
		return
	}
	m.Run()
}

// lead starts a child that lasts as long as its input. An early one has no lock, and an orphan is in no list.
func lead(id, child string) error {
	if child == "early" {
		cat := exec.Command("cat")
		cat.Stdin = os.Stdin
		if err := cat.Start(); err != nil {
			return err
		}
	}
	if _, err := LeaveTrace(id); err != nil || child != "orphan" {
		return err
	}
	shell := exec.Command("sh", "-c", "cat <&3 &")
	shell.ExtraFiles = []*os.File{os.Stdin}
	return shell.Run()
}

type leader struct {
	*exec.Cmd
	id    string
	input *os.File
}

func startLeader(t *testing.T, child string) leader {
	in, input, err := os.Pipe()
	require.NoError(t, err)
	l := leader{id: rand.Text(), input: input}
	t.Cleanup(func() { EraseTrace(l.id); _, _ = in.Close(), input.Close() })
	l.Cmd = exec.CommandContext(t.Context(), os.Args[0], "lead", l.id, child)
	l.Stdin = in
	out, err := l.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, l.Start())
	line, err := bufio.NewReader(out).ReadString('\n')
	require.NoError(t, err)
	require.Equal(t, "<nil>\n", line)
	return l
}

func (l leader) kill(t *testing.T) {
	require.NoError(t, l.Process.Kill())
	require.Error(t, l.Wait())
}

func requireNoProof(t *testing.T, id string) {
	t.Helper()
	proof, _ := CheckTrace(id)
	require.Nil(t, proof)
}

func TestOnlyDeathIsProof(t *testing.T) {
	began, l := time.Now(), startLeader(t, "")
	requireNoProof(t, l.id)
	require.NoError(t, l.Process.Signal(syscall.SIGSTOP))
	requireNoProof(t, l.id)
	l.kill(t)
	killed := time.Now()
	require.Nil(t, AwaitTrace(t.Context(), "of another machine"))
	require.WithinRange(t, AwaitTrace(t.Context(), l.id).At, began, killed)
	require.NoFileExists(t, tracePath(l.id))
}

func TestSurvivingChildPreventsProof(t *testing.T) {
	for _, child := range []string{"early", "orphan"} {
		l := startLeader(t, child)
		l.kill(t)
		requireNoProof(t, l.id)
		require.NoError(t, l.input.Close())
		require.NotNil(t, AwaitTrace(t.Context(), l.id), child)
	}
	require.False(t, (&family{Namespace: "another", Members: []int{1 << 30}}).isGone())
}

func TestCopyOfATraceIsNoProof(t *testing.T) {
	l := startLeader(t, "")
	defer l.kill(t)
	text, err := os.ReadFile(tracePath(l.id))
	require.NoError(t, err)
	EraseTrace(l.id)
	requireNoProof(t, l.id)
	require.NoError(t, os.WriteFile(tracePath(l.id), text, 0o600))
	requireNoProof(t, l.id)

	elsewhere, err := os.Open("/proc/self/status")
	require.NoError(t, err)
	defer func() { require.NoError(t, elsewhere.Close()) }()
	_, err = identify(elsewhere)
	require.ErrorContains(t, err, "tmpfs")
}

func TestEndOfATermIsNoProof(t *testing.T) {
	id := rand.Text()
	erase, err := LeaveTrace(id)
	require.NoError(t, err)
	require.NoError(t, os.Link(tracePath(id), tracePath(id+"opened"))) // as by a witness that is held up
	erase()
	require.NoFileExists(t, tracePath(id))
	require.NoError(t, os.Rename(tracePath(id+"opened"), tracePath(id)))
	defer EraseTrace(id)
	requireNoProof(t, id)
}

func TestProcessThatMayHaveTheMarkerPreventsProof(t *testing.T) {
	m := newMark("MARKER=" + rand.Text())
	for _, environment := range [][]string{{m.Variable}, {}} {
		daemon := leader{Cmd: exec.CommandContext(t.Context(), "sleep", "600")}
		daemon.Env = environment
		require.NoError(t, daemon.Start())
		require.False(t, m.isGone())
		daemon.kill(t)
		require.False(t, m.mayBeOn(fmt.Sprint("/proc/", daemon.Process.Pid)))
	}
	m.Namespaces = "others"
	require.False(t, m.isGone())
}
