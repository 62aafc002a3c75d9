//go:build linux || windows

package program_test

import (
	"context"
	"errors"
	"io"
	"log"
	"net"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/program"
)

// The test binary is also the program under test, since Windows has no sh.
func TestMain(m *testing.M) {
	if len(os.Args) != 4 || os.Args[1] != "helper" {
		os.Exit(m.Run())
	}
	if err := runHelper(context.Background(), os.Args[2], os.Args[3]); err != nil {
		log.SetFlags(0)
		log.Fatal(err)
	}
}

func helper(role, address string) []string { return []string{os.Args[0], "helper", role, address} }

// runHelper plays a role. Most roles start an echo process, whose connection to
// the test shows whether it is alive.
func runHelper(ctx context.Context, role, address string) error {
	echo := helper("echo", address)
	switch role {
	case "echo":
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err == nil {
			_, err = io.Copy(conn, conn)
		}
		return err
	case "wait":
		return exec.CommandContext(ctx, echo[0], echo[1:]...).Run()
	case "detach":
		return exec.CommandContext(ctx, echo[0], echo[1:]...).Start()
	case "late": // its child closes the output only when the test hangs up
		child := exec.CommandContext(ctx, echo[0], echo[1:]...)
		child.Stdout = os.Stdout
		return child.Start()
	case "agent":
		return program.Program{Command: echo}.Run(ctx)
	}
	return errors.New("no disk")
}

// listen returns the address for an echo process, and a function that waits for
// its connection.
func listen(t *testing.T) (address string, accept func() net.Conn) {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, listener.Close()) })
	require.NoError(t, listener.SetDeadline(time.Now().Add(time.Minute)))
	return listener.Addr().String(), func() net.Conn {
		conn, err := listener.Accept()
		require.NoError(t, err)
		t.Cleanup(func() { require.NoError(t, conn.Close()) })
		require.NoError(t, conn.SetDeadline(time.Now().Add(time.Minute)))
		return conn
	}
}

func requireExit(t *testing.T, echo net.Conn) {
	t.Helper()
	_, err := io.ReadAll(echo) // Windows resets the connection
	require.NotErrorIs(t, err, os.ErrDeadlineExceeded, "the process is alive")
}

func TestExitStatus(t *testing.T) {
	err := program.Program{Command: helper("fail", "")}.Run(t.Context())
	require.EqualError(t, err, os.Args[0]+": exit status 1: no disk\n")
}

func TestCancelKillsChildren(t *testing.T) {
	address, accept := listen(t)
	ctx, cancel := context.WithCancel(t.Context())
	result := make(chan error, 1)
	go func() { result <- program.Program{Command: helper("wait", address)}.Run(ctx) }()
	echo := accept()
	cancel()
	require.Error(t, <-result)
	requireExit(t, echo)
}

// A hook may start the service that it promotes.
func TestSuccessKeepsChildren(t *testing.T) {
	address, accept := listen(t)
	require.NoError(t, program.Program{Command: helper("detach", address)}.Run(t.Context()))
	echo := accept()
	_, err := echo.Write([]byte{1})
	require.NoError(t, err)
	_, err = echo.Read(make([]byte, 1))
	require.NoError(t, err)
}

// On a busy machine, the child of `service >log &` redirects its output long after the shell has ended.
func TestSuccessWaitsForASlowChild(t *testing.T) {
	address, accept := listen(t)
	result := make(chan error, 1)
	go func() {
		result <- program.Program{Command: helper("late", address), Env: []string{"GORACE=atexit_sleep_ms=0"}}.Run(t.Context())
	}()
	echo := accept()
	require.NoError(t, echo.SetReadDeadline(time.Now().Add(400*time.Millisecond)))
	_, err := echo.Read(make([]byte, 1))
	require.ErrorIs(t, err, os.ErrDeadlineExceeded, "the child was killed")
	require.NoError(t, echo.(*net.TCPConn).CloseWrite())
	require.NoError(t, <-result)
}

func TestProgramDiesWithItsParent(t *testing.T) {
	address, accept := listen(t)
	parent := exec.CommandContext(t.Context(), os.Args[0], helper("agent", address)[1:]...)
	require.NoError(t, parent.Start())
	echo := accept()
	require.NoError(t, parent.Process.Kill())
	require.Error(t, parent.Wait())
	requireExit(t, echo)
}

func TestOutputLosesTheSecretsOfTheEnvironment(t *testing.T) {
	err := program.Program{Command: helper("fail", ""), Env: []string{"DB_PASSWORD=no disk"}}.Run(t.Context())
	require.EqualError(t, err, os.Args[0]+": exit status 1: ***\n")
}
