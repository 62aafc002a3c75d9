//go:build servers && linux

// Package roles_test runs the agent's files of examples/roles beside the real programs.
package roles_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv"
	"github.com/leadership-journal/journald/test/testenv/journald"
	"github.com/leadership-journal/journald/test/testenv/netns"
)

const install = "install what is missing with `.ci/install interop`"

var program journald.Program

func TestMain(m *testing.M) { os.Exit(program.Run(m)) }

func isolated(t *testing.T, test func()) {
	netns.Isolated(t, test, "JOURNALD_PROGRAM="+program.Command(t.Context()).Path)
}

// The programs and their clients share one network. The agents reach journald through another, so that they see both sides of a split.
const clientIP, journaldIP = "10.0.0.254", "10.0.1.254"

// host is a machine: a network namespace, and a directory.
type host struct {
	t             *testing.T
	name, ip, dir string
	programs      []*exec.Cmd // the first is the one that leads
	agent         *exec.Cmd
	log           testenv.LogBuffer
}

func newHosts(t *testing.T, count int) (hosts []*host) {
	run(t, "mount -t tmpfs tmpfs /run; ip link set lo up") // the first keeps the names of the namespaces private
	for net, ip := range []string{clientIP, journaldIP} {
		run(t, "ip link add net%d up address 02:00:00:00:00:f%[1]d type bridge; ip address add %s/24 dev net%[1]d", net, ip)
	}
	for i := 1; i <= count; i++ {
		h := &host{t: t, name: fmt.Sprint("host-", i), ip: fmt.Sprint("10.0.0.", i), dir: t.TempDir()}
		run(t, "ip netns add %s; ip -n %[1]s link set lo up", h.name)
		for net := range 2 {
			run(t, "ip link add %s-%d up master net%[2]d type veth peer name eth%[2]d netns %[1]s", h.name, net)
			run(t, "ip -n %s address add 10.0.%d.%d/24 dev eth%[2]d; ip -n %[1]s link set eth%[2]d up", h.name, net, i)
		}
		t.Cleanup(func() {
			if h.powerOff(); t.Failed() {
				text := h.log.String()
				t.Logf("%s:\n%s", h.name, text[max(len(text)-8000, 0):])
			}
		})
		hosts = append(hosts, h)
	}
	return hosts
}

func run(t *testing.T, format string, args ...any) {
	t.Helper()
	output, err := exec.CommandContext(t.Context(), "sh", "-ec", fmt.Sprintf(format, args...)).CombinedOutput()
	require.NoError(t, err, "%s", output)
}

// write creates a file unless it exists, since programs rewrite their configuration. It returns the path.
func (h *host) write(name, text string) string {
	path := filepath.Join(h.dir, name)
	if _, err := os.Stat(path); err != nil {
		require.NoError(h.t, os.WriteFile(path, []byte(text), 0o600))
	}
	return path
}

func (h *host) start(line string, more ...string) *exec.Cmd {
	cmd := exec.Command("ip", slices.Concat([]string{"netns", "exec", h.name}, strings.Fields(line), more)...) // powerOff ends it
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = h.dir, &h.log, &h.log, time.Second
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	require.NoError(h.t, cmd.Start(), install)
	return cmd
}

// startClient starts a program that answers each line of its input with one line.
func startClient(h *host, success string, command ...string) (succeeds func(order string) bool) {
	client := exec.CommandContext(h.t.Context(), command[0], command[1:]...)
	orders, err := client.StdinPipe()
	require.NoError(h.t, err)
	output, err := client.StdoutPipe()
	require.NoError(h.t, err)
	require.NoError(h.t, client.Start(), install)
	answers := bufio.NewScanner(output)
	return func(order string) bool {
		if _, err := fmt.Fprintln(orders, order); err != nil || !answers.Scan() {
			h.t.Error("the client has ended:", install)
			return false
		}
		return answers.Text() == success
	}
}

// stop sends a signal to processes that may have ended, and waits for their end.
func stop(signal syscall.Signal, processes ...*exec.Cmd) {
	for _, p := range processes {
		_ = p.Process.Signal(signal)
		_ = p.Wait() // it tells of the signal
	}
}

// powerOff stops all processes before it kills any, so that none can report the end of another.
func (h *host) powerOff() {
	all := slices.DeleteFunc(append(slices.Clone(h.programs), h.agent), func(p *exec.Cmd) bool { return p == nil || p.ProcessState != nil })
	for _, signal := range []syscall.Signal{syscall.SIGSTOP, syscall.SIGKILL} {
		for _, p := range all {
			_ = syscall.Kill(-p.Process.Pid, signal) // it may have ended
		}
	}
	stop(syscall.SIGKILL, all...)
}

// cutOff loses all packets between the host and the others, with no error for the senders.
func (h *host) cutOff() { run(h.t, "ip link set %s-0 nomaster", h.name) }

func (h *host) reconnect() { run(h.t, "ip link set %s-0 master net0", h.name) }
