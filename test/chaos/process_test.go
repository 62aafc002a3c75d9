//go:build chaos

package chaos_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/stretchr/testify/require"
)

// process is a program that runs on a host.
type process struct {
	cmd     *exec.Cmd
	exited  chan struct{}
	mayExit atomic.Bool
}

// spawn starts a program on h, with its output in the log of that name. Unless
// it may exit, an exit that the test has not caused is a failure.
func (c *cluster) spawn(h *host, log string, mayExit bool, command ...string) *process {
	p := &process{exited: make(chan struct{})}
	p.mayExit.Store(mayExit)
	p.cmd = exec.Command("nsenter", append([]string{"--net=/run/netns/" + h.name}, command...)...)
	p.cmd.Env = []string{"TZ=UTC", "HOME=" + c.t.TempDir()}
	p.cmd.Stdout = c.openLog(log)
	p.cmd.Stderr = p.cmd.Stdout
	require.NoError(c.t, p.cmd.Start())
	go func() {
		defer close(p.exited)
		if err := p.cmd.Wait(); !p.mayExit.Load() {
			c.failf("%s has exited by itself: %v", log, err)
		}
	}()
	c.t.Cleanup(func() {
		p.end(syscall.SIGKILL)
		<-p.exited
	})
	return p
}

func (p *process) runs() bool {
	if p == nil {
		return false
	}
	select {
	case <-p.exited:
		return false
	default:
		return true
	}
}

// end sends the signal, and does not wait.
func (p *process) end(signal syscall.Signal) {
	p.mayExit.Store(true)
	_ = p.cmd.Process.Signal(signal) // fails if it has ended already
}

// start starts the servers of those hosts that have none running.
func (c *cluster) start(hosts ...*host) {
	for _, h := range hosts {
		if !h.process.runs() {
			c.log.Printf("  start %s", h.name)
			h.process = c.spawn(h, h.name, false, c.system.command(h)...)
		}
	}
}

// stop ends the servers of the hosts at the same time, and waits for that.
func (c *cluster) stop(signal syscall.Signal, hosts ...*host) {
	for _, h := range hosts {
		c.log.Printf("  %s is %s", h.name, signal)
		h.process.end(signal)
	}
	for _, h := range hosts {
		c.awaitExit(h)
	}
}

// awaitExit returns the exit code of the process on h.
func (c *cluster) awaitExit(h *host) int {
	select {
	case <-h.process.exited:
	case <-time.After(5 * patience): // a restore takes the longer, the longer the load has run
		c.t.Fatalf("the process on %s does not end", h.name)
	}
	return h.process.cmd.ProcessState.ExitCode()
}

func (c *cluster) path(name string) string { return filepath.Join(c.dir, name) }
func (c *cluster) data(h *host) string     { return c.path(h.name + ".data") }

func (c *cluster) openLog(name string) *os.File {
	file, err := os.OpenFile(c.path(name+".log"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	require.NoError(c.t, err)
	c.t.Cleanup(func() { _ = file.Close() })
	return file
}

func (c *cluster) readFile(name string) []byte {
	content, err := os.ReadFile(c.path(name))
	require.NoError(c.t, err)
	return content
}

func (c *cluster) writeFile(name, content string) (path string) {
	require.NoError(c.t, os.WriteFile(c.path(name), []byte(content), 0o600))
	return c.path(name)
}
