//go:build faults && linux

package run_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv/wait"
)

// hooks notes the calls of all agents in one file.
type hooks struct {
	user
	dir string
}

func newHooks(t *testing.T, lease string) hooks {
	t.Parallel()
	policy := "defaults: {policy: {election: managed, lease: {duration: " + lease + ", renewEvery: 1s}, health: {holdDown: 1ms}}}"
	return hooks{userOf(t, serve(t, policy)), t.TempDir()}
}

func (h hooks) agent(name, beforeStop string) *process {
	command := h.command("agent --config", writeProgram(h.t, fmt.Sprintf(`
{group: shop, candidate: %s, components: [job], address: a, election: managed, probe: {off: true}, hooks: {
  onGranted: {command: [sh, -c, 'echo "$JOURNALD_CANDIDATE works" >> calls']},
  onRevoked: {timeout: 1m, command: [sh, -c,
    'test $JOURNALD_EPOCH = 0 && exit; %s; echo "$JOURNALD_CANDIDATE stops" >> calls']}}}`, name, beforeStop)))
	command.Dir = h.dir
	return start(h.t, command)
}

func (h hooks) awaitCalls(want ...string) {
	h.t.Helper()
	var calls []string
	wait.Until(h.t, "the hooks are called", func() bool {
		text, _ := os.ReadFile(filepath.Join(h.dir, "calls")) // missing before the first call
		calls = strings.Split(string(text), "\n")
		return len(calls) > len(want)
	})
	require.Equal(h.t, want, calls[:len(want)])
}

// agentGuard waits for an agent's guard other than the former one.
func agentGuard(agent *process, former int) (pid int) {
	wait.Until(agent.t, "the agent has a guard", func() bool {
		lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", agent.Process.Pid)) // the pattern is valid
		for _, list := range lists {
			children, _ := os.ReadFile(list) // a thread may end
			for child := range strings.FieldsSeq(string(children)) {
				line, _ := os.ReadFile("/proc/" + child + "/cmdline")
				if pid, _ = strconv.Atoi(child); pid != former && strings.Contains(string(line), "agent-guard") {
					return true
				}
			}
		}
		return false
	})
	return pid
}

func TestAgentsGuardStopsTheWorkBeforeTheSuccessor(t *testing.T) {
	for _, fault := range []syscall.Signal{syscall.SIGKILL, syscall.SIGSTOP, syscall.SIGTERM} {
		t.Run(fault.String(), func(t *testing.T) {
			h := newHooks(t, "9s")
			a := h.agent("a", "true")
			h.awaitCalls("a works")
			h.agent("b", "true")
			h.await("get candidates -o name shop", "/b")
			a.signal(fault)
			h.awaitCalls("a works", "a stops", "b works")
		})
	}
}

func TestAgentReplacesAKilledGuard(t *testing.T) {
	h := newHooks(t, "1h")
	a := h.agent("a", "true")
	h.awaitCalls("a works")
	first := agentGuard(a, 0)
	require.NoError(t, syscall.Kill(first, syscall.SIGKILL))
	agentGuard(a, first)
	a.says("has a guard again").signal(syscall.SIGKILL)
	h.awaitCalls("a works", "a stops")
}

func TestThawedAgentWorksAgainAfterItsGuardHasActed(t *testing.T) {
	h := newHooks(t, "9s")
	a := h.agent("a", "true")
	h.awaitCalls("a works")
	a.signal(syscall.SIGSTOP)
	a.says("its guard has called onRevoked").signal(syscall.SIGCONT)
	h.awaitCalls("a works", "a stops", "a stops", "a works")
}

func TestRestartedAgentWaitsForTheOldGuard(t *testing.T) {
	h := newHooks(t, "1h")
	a := h.agent("a", "until test -e free; do sleep 0.1; done")
	h.awaitCalls("a works")
	a.signal(syscall.SIGKILL)
	h.agent("a", "true").says("waiting for the guard")
	require.NoError(t, os.WriteFile(filepath.Join(h.dir, "free"), nil, 0o600))
	h.awaitCalls("a works", "a stops", "a works")
}

func TestFrozenAgentStopsNoWorkOfItsSuccessor(t *testing.T) {
	h := newHooks(t, "9s")
	a := h.agent("a", "true")
	h.awaitCalls("a works")
	a.signal(syscall.SIGSTOP)
	a.says("its guard has called onRevoked")
	h.agent("a", "true").says("waiting for the guard")
	a.signal(syscall.SIGTERM)
	a.signal(syscall.SIGCONT)
	h.awaitCalls("a works", "a stops", "a stops", "a works")
}

func TestRestartedAgentTakesOverFromAFailingGuard(t *testing.T) {
	h := newHooks(t, "1h")
	a := h.agent("a", "exit 1")
	h.awaitCalls("a works")
	a.signal(syscall.SIGKILL)
	a.says("onRevoked failed in its guard")
	h.agent("a", "true")
	h.awaitCalls("a works", "a works")
}
