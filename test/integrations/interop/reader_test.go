//go:build faults

package interop_test

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"os/exec"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	stepTimeout = time.Minute // allows for a busy machine
	maxLineSize = 1 << 20
)

// line is one line of a reader's JSON output.
type line struct {
	Ready     bool    `json:"ready"` // the program has started reading
	Component string  `json:"of"`
	Address   *string `json:"address"` // nil if there is no leader
	Session   string  `json:"session"`
	Error     string  `json:"error"`
	Reads     int     `json:"reads"` // total, printed on exit by some programs
}

// reader is a running Java program and its output so far.
type reader struct {
	t       *testing.T
	stdin   io.Closer
	ended   chan struct{} // closed at the end of the output
	process *exec.Cmd

	mu      sync.Mutex
	lines   []line
	changed chan struct{} // closed at the next line
}

// start runs the program and waits until it is ready. The program exits when
// its stdin closes, so it can't outlive the test process.
func (p program) start(t *testing.T, args ...string) *reader {
	t.Helper()
	java := []string{
		"-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
		"-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
		"-cp", p.classpath, p.main,
	}
	// The test's context is canceled before cleanup, which is too early.
	cmd := exec.CommandContext(context.WithoutCancel(t.Context()), "java", append(java, args...)...)
	cmd.Stderr = t.Output()
	stdin, err := cmd.StdinPipe()
	require.NoError(t, err)
	stdout, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start(), "install JDK 25")
	r := &reader{
		t:       t,
		process: cmd,
		stdin:   stdin,
		ended:   make(chan struct{}),
		changed: make(chan struct{}),
	}
	go r.listen(stdout)
	t.Cleanup(r.stop)
	r.await("the program is ready", func(lines []line) bool {
		return slices.ContainsFunc(lines, func(l line) bool { return l.Ready })
	})
	return r
}

func (r *reader) listen(stdout io.Reader) {
	defer close(r.ended)
	scanner := bufio.NewScanner(stdout)
	scanner.Buffer(nil, maxLineSize)
	for scanner.Scan() {
		var l line
		if err := json.Unmarshal(scanner.Bytes(), &l); err != nil {
			l.Error = "not a line of JSON: " + scanner.Text()
		}
		r.addLine(l)
	}
	if err := scanner.Err(); err != nil {
		r.addLine(line{Error: "read output: " + err.Error()})
	}
}

func (r *reader) addLine(l line) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lines = append(r.lines, l)
	close(r.changed)
	r.changed = make(chan struct{})
}

// snapshot returns the output so far, and a channel that the next line closes.
func (r *reader) snapshot() (lines []line, more <-chan struct{}) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.lines), r.changed
}

// await waits until the output satisfies the condition. It fails the test if
// the reader exits first or reports an error.
func (r *reader) await(description string, condition func(lines []line) bool) {
	r.t.Helper()
	timeout := time.NewTimer(stepTimeout)
	defer timeout.Stop()
	for {
		lines, more := r.snapshot()
		r.requireNoErrors(lines)
		if condition(lines) {
			return
		}
		select {
		case <-more:
		case <-r.ended:
			lines, _ = r.snapshot()
			r.requireNoErrors(lines)
			require.True(r.t, condition(lines), "the reader ended before %s", description)
		case <-timeout.C:
			require.FailNow(r.t, "timed out waiting until "+description,
				"last reads: %s", show(lines[max(0, len(lines)-8):]))
		}
	}
}

func (r *reader) requireNoErrors(lines []line) {
	r.t.Helper()
	for _, l := range lines {
		require.Empty(r.t, l.Error, "the reader reported an error for %s", l.Component)
	}
}

// end shuts the program down gracefully and returns its complete output.
func (r *reader) end() []line {
	r.t.Helper()
	require.NoError(r.t, r.stdin.Close())
	timeout := time.NewTimer(stepTimeout)
	defer timeout.Stop()
	select {
	case <-r.ended:
	case <-timeout.C:
		require.FailNow(r.t, "the reader did not exit")
	}
	require.NoError(r.t, r.process.Wait(), "the reader exited with an error")
	lines, _ := r.snapshot()
	r.requireNoErrors(lines)
	return lines
}

// stop kills the program if it is still running.
func (r *reader) stop() {
	_ = r.stdin.Close()
	_ = r.process.Process.Kill()
	<-r.ended
	_ = r.process.Wait()
}
