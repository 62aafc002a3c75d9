//go:build chaos

package chaos_test

import (
	"bytes"
	"os/exec"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// TestSlowness slows all members down for two minutes. Nobody has failed, so no
// term may end, and at most one takeover is excusable.
func TestSlowness(t *testing.T) {
	t.Parallel()
	for name, slow := range map[string]func(*cluster, time.Duration){"disk": slowDisks, "processor": starve} {
		t.Run(name, func(t *testing.T) {
			withJournald(t, setup{size: 3, identities: true}, func(j *journald) {
				before := j.takeovers()
				j.harmless("slow "+name, func() { slow(j.cluster, 2*time.Minute) })
				n := j.takeovers() - before
				j.log.Printf("RESULT takeovers=%d", n)
				if n > 1 {
					j.missf("%d takeovers without a failure", n)
				}
			})
		})
	}
}

func (j *journald) takeovers() (n int) {
	for _, h := range j.members {
		n += bytes.Count(j.readFile(h.name+".log"), []byte(`msg="took over"`))
	}
	return n
}

// slowDisks makes each sync take 0.8 s longer.
func slowDisks(c *cluster, length time.Duration) {
	args := []string{"-f", "-o", "/dev/null", "-e", "trace=fsync,fdatasync", "-e", "inject=fsync,fdatasync:delay_exit=800000"}
	for _, h := range c.members {
		args = append(args, "-p", strconv.Itoa(h.process.cmd.Process.Pid))
	}
	tracer := exec.CommandContext(c.ctx, "strace", append(args, "-qq")...)
	require.NoError(c.t, tracer.Start(), "install it with `apt-get install -y strace`")
	c.pause(length)
	require.NoError(c.t, tracer.Process.Signal(syscall.SIGINT))
	require.ErrorContains(c.t, tracer.Wait(), "interrupt", "strace has ended early")
}

// starve lets each member run for a tenth of the time, in slices of 50 ms.
func starve(c *cluster, length time.Duration) {
	signal := func(s syscall.Signal, hosts ...*host) {
		for _, h := range hosts {
			require.NoError(c.t, h.process.cmd.Process.Signal(s))
		}
	}
	signal(syscall.SIGSTOP, c.members...)
	for end := time.Now().Add(length); time.Now().Before(end); c.pause(350 * time.Millisecond) {
		for _, h := range c.shuffled(c.members) {
			signal(syscall.SIGCONT, h)
			c.pause(50 * time.Millisecond)
			signal(syscall.SIGSTOP, h)
		}
	}
}
