//go:build chaos

// Package chaos_test injects faults into real journald processes, each in a
// network namespace of its own, while candidates lead and clients write and
// read. The workers themselves record when they lead, so the checks do not rely
// on journald's account of it.
//
// Every scenario checks safety, and most also set a limit on availability.
// `make chaos` runs them, and docs/internals/testing.md explains how.
package chaos_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv"
)

// scenarioDirectory is set in the process that runs one scenario. It names the
// directory for logs and data.
const scenarioDirectory = "CHAOS_SCENARIO_DIRECTORY"

// isolated runs the scenario in a copy of this process, with its own network,
// mounts and process ids. The network has no route out, and the kernel ends
// all processes of the scenario with that copy.
func isolated(t *testing.T, scenario func()) {
	if os.Getenv(scenarioDirectory) != "" {
		require.Equal(t, 1, os.Getppid(), "%s is not for users to set", scenarioDirectory)
		scenario()
		return
	}

	t.Parallel()
	require.Zero(t, os.Geteuid(), "network namespaces need root")
	for _, tool := range []string{"ip", "mount", "nsenter", "unshare"} {
		_, err := exec.LookPath(tool)
		require.NoError(t, err, "install it with `apt-get install -y iproute2 mount util-linux`")
	}
	machine.admit(t)
	name := "chaos-" + strings.ReplaceAll(t.Name(), "/", "-") + "-"
	dir, err := os.MkdirTemp(parentDirectory(), name) //nolint:usetesting // it outlives a failed test
	require.NoError(t, err)
	report, err := os.Create(filepath.Join(dir, "scenario.log"))
	require.NoError(t, err)

	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	cmd := exec.CommandContext(t.Context(), "unshare", "--net", "--pid", "--kill-child", "--mount-proc",
		"sh", "-c", `"$@"; exit $?`, "init", os.Args[0], "-test.run", pattern) // the shell reaps the orphans of killed workers
	cmd.Env = append(os.Environ(), scenarioDirectory+"="+dir, "TMPDIR="+dir)
	cmd.Stdout = io.MultiWriter(t.Output(), report)
	cmd.Stderr = cmd.Stdout
	testenv.Leash(cmd)
	err = errors.Join(cmd.Run(), findPanic(dir))
	require.NoError(t, report.Close())
	if err != nil {
		t.Fatalf("%v with SEED=%s; logs and data are in %s", err, setting[string](t, "CHAOS_SEED"), dir)
	}
	require.NoError(t, os.RemoveAll(dir))
}

var panicLine = regexp.MustCompile(`(?m)^(panic|fatal error): .*|goroutine \d+ \[running.{0,300}`)

// findPanic searches the logs, since a process may recover, or may be expected to exit.
func findPanic(dir string) error {
	logs, err := filepath.Glob(filepath.Join(dir, "*.log"))
	for _, log := range logs {
		text, readErr := os.ReadFile(log)
		if err = errors.Join(err, readErr); !bytes.Contains(text, []byte("goroutine ")) {
			continue
		}
		if line := panicLine.Find(text); line != nil {
			return fmt.Errorf("%s has a panic: %s", filepath.Base(log), line)
		}
	}
	return err
}

func TestJudgeFindsAPanic(t *testing.T) {
	for text, want := range map[string]string{
		"level=INFO msg=\"a goroutine has ended\"\n":                                    "",
		"panic: runtime error: index out of range\n\ngoroutine 7 [running]:\n":          "a.log has a panic: panic: runtime error",
		`msg="http: panic serving 10.77.0.254: boom\ngoroutine 7 [running]:\nnet/http"`: "a.log has a panic: goroutine 7",
	} {
		dir := t.TempDir()
		require.NoError(t, os.WriteFile(filepath.Join(dir, "a.log"), []byte(text), 0o600))
		if err := findPanic(dir); want == "" {
			require.NoError(t, err)
		} else {
			require.ErrorContains(t, err, want)
		}
	}
}

func seconds(n int) time.Duration { return time.Duration(n) * time.Second }
