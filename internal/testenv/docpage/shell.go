package docpage

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv"
)

const (
	stepTimeout  = 5 * time.Minute // an idle machine needs seconds
	pollInterval = 250 * time.Millisecond
)

var (
	loopbackAddress = regexp.MustCompile(`127\.0\.0\.1:\d{4}\b`)
	killCommand     = regexp.MustCompile(`^(kill.* )%(\d)$`)
)

// Shell is a reader's terminal in an empty directory. Each loopback address of
// a page stands for a free one.
type Shell struct {
	Dir string
	Env []string

	// Replace has pairs of an example, such as a host name, and its value
	// in the test.
	Replace []string

	// StandIns run in place of the commands that begin with their keys.
	StandIns map[string]func(command string)

	tb        testing.TB
	bin       string
	addresses map[string]string
	jobs      []*exec.Cmd
}

// NewShell returns a shell that finds some programs by their names. It knows
// no Kubernetes cluster.
func NewShell(tb testing.TB, programs ...string) *Shell {
	tb.Helper()
	s := &Shell{
		Dir: tb.TempDir(), StandIns: map[string]func(string){},
		tb: tb, bin: tb.TempDir(), addresses: map[string]string{},
	}
	for _, program := range programs {
		require.NoError(tb, os.Symlink(program, filepath.Join(s.bin, filepath.Base(program))))
	}
	s.Env = []string{
		"PATH=" + s.bin + ":" + os.Getenv("PATH"),
		"HOME=" + tb.TempDir(),
		s.Expand("JOURNALD_LISTEN=127.0.0.1:8086"),
		s.Expand("JOURNALD_SERVER=http://127.0.0.1:8086"),
	}
	return s
}

// Expand replaces the examples and addresses in a text.
func (s *Shell) Expand(text string) string {
	text = loopbackAddress.ReplaceAllStringFunc(text, func(address string) string {
		if s.addresses[address] == "" {
			s.addresses[address] = testenv.FreeAddresses(s.tb, 1)[0]
		}
		return s.addresses[address]
	})
	return strings.NewReplacer(s.Replace...).Replace(text)
}

// Link makes a file or directory available in the shell's directory.
func (s *Shell) Link(path string) {
	s.tb.Helper()
	target, err := filepath.Abs(path)
	require.NoError(s.tb, err)
	require.NoError(s.tb, os.Symlink(target, filepath.Join(s.Dir, filepath.Base(target))))
}

// Write saves a file in the shell's directory.
func (s *Shell) Write(name, text string) {
	s.tb.Helper()
	require.NoError(s.tb, os.WriteFile(filepath.Join(s.Dir, name), []byte(s.Expand(text)), 0o600))
}

// Follow takes steps in their order.
func (s *Shell) Follow(steps []Step) {
	s.tb.Helper()
	for _, step := range steps {
		s.take(step)
	}
}

func (s *Shell) take(step Step) {
	s.tb.Helper()
	command, comment, _ := strings.Cut(step.Command, " # ")
	command = strings.TrimSpace(command)
	for prefix, standIn := range s.StandIns {
		if strings.HasPrefix(command, prefix) {
			standIn(command)
			return
		}
	}
	if strings.Contains(comment, "exits with 1") {
		command += " || test $? = 1"
	}
	switch kill := killCommand.FindStringSubmatch(command); {
	case step.File != "":
		s.Write(step.File, step.Text)
	case strings.HasSuffix(command, "&"):
		s.Start(strings.TrimSuffix(command, "&"))
	case kill != nil:
		job := s.jobs[kill[2][0]-'1']
		s.Run(kill[1] + strconv.Itoa(job.Process.Pid))
		_ = job.Wait() // reports the signal
	case len(s.jobs) == 0 && step.Text == "":
		s.Run(command)
	default: // a reader is slower than the jobs
		s.Await(command, step.Text)
	}
}

func (s *Shell) command(ctx context.Context, line string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "bash", "-e", "-o", "pipefail", "-c", s.Expand(line))
	cmd.Dir, cmd.Env = s.Dir, s.Env
	cmd.WaitDelay = time.Minute
	testenv.Leash(cmd)
	return cmd
}

// Start runs a program in the background until stop is called or the test ends.
func (s *Shell) Start(command string) (stop func()) {
	s.tb.Helper()
	ctx, cancel := context.WithCancel(s.tb.Context())
	job := s.command(ctx, "exec env "+command)
	job.Stderr = s.tb.Output()
	s.jobs = append(s.jobs, job)
	stop = func() {
		cancel()
		_ = job.Wait() // reports the signal
	}
	s.tb.Cleanup(stop)
	require.NoError(s.tb, job.Start())
	return stop
}

// Try runs a command and returns its standard output. An error has all output.
func (s *Shell) Try(command string) (string, error) {
	var stderr strings.Builder
	cmd := s.command(s.tb.Context(), command)
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s%s", command, err, out, &stderr)
	}
	return string(out), err
}

// Run is like Try, for a command that must succeed.
func (s *Shell) Run(command string) string {
	s.tb.Helper()
	out, err := s.Try(command)
	require.NoError(s.tb, err)
	return out
}

// Await repeats a command until it succeeds and prints the lines of want.
func (s *Shell) Await(command, want string) {
	s.tb.Helper()
	want = s.Expand(want)
	for deadline := time.Now().Add(stepTimeout); ; time.Sleep(pollInterval) {
		out, err := s.Try("exec 2>&1; " + command)
		if err == nil && matches(want, out) {
			return
		}
		if time.Now().After(deadline) {
			require.NoError(s.tb, err)
			s.tb.Fatalf("%s printed\n%s\nand not\n%s", command, out, want)
		}
	}
}
