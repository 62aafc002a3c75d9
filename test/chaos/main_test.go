//go:build chaos

// Package chaos_test injects faults into real journald processes, each in a
// network namespace of its own, while candidates lead and clients write and
// read. The workers themselves record when they lead, so the checks do not rely
// on journald's account of it.
//
// The scenarios kill, freeze and cut off members, fill disks, upgrade, restore, and make an operator's mistakes. Each checks that no
// acknowledged event is lost, no terms overlap, no read is staler than promised, and no healthy leader is replaced. Most also limit the
// downtime.
//
// # Running it
//
// `make chaos` needs root on Linux. CHAOS=wide, full or etcd selects other scenarios, CHAOS_RUN selects them as -run does, and SEED
// chooses the faults. settings_test.go has the other variables.
//
//	make chaos CHAOS_RUN=Loss/open CHAOS_LOSSES=16 SEED=7
//
// A failed scenario keeps its directory, in which scenario.log has the faults and terms.log the terms. figures_test.go explains each
// scenario's line TOTAL. If lateTimer or slowSync is above 0.3 s there, the machine was too slow, and the other times are unreliable.
//
// # Extending it
//
// A scenario is a test that passes a setup and its faults to withJournald, like those in availability_test.go. Add its name to the
// selections in settings_test.go, or only CHAOS_RUN runs it.
//
// With identities, scenarios such as Loss, Majority and Restore also run the examples for Python and Node, whose work must never overlap.
// To test a client of your own in their place:
//
//	CHAOS_CALLER='ruby /path/candidate.rb' make chaos
//
// Like the examples, it gets the arguments GROUP COMPONENT NAME, and the variables JOURNALD_SERVER, JOURNALD_TOKEN_FILE and
// JOURNALD_CA_FILE. For each step of its work, about ten times a second, it prints an unbuffered line with the Unix time:
//
//	1798448400.125 NAME works in epoch 42
package chaos_test

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv/netns"
)

// scenarioDirectory is set in the process that runs one scenario. It names the
// directory for logs and data.
const scenarioDirectory = "CHAOS_SCENARIO_DIRECTORY"

// isolated runs the scenario in a copy of this process that has its own network, and keeps its directory if it fails.
func isolated(t *testing.T, scenario func()) {
	if netns.IsInside(t) {
		scenario()
		return
	}

	t.Parallel()
	cmd := netns.Command(t)
	machine.admit(t)
	name := "chaos-" + strings.ReplaceAll(t.Name(), "/", "-") + "-"
	dir, err := os.MkdirTemp(parentDirectory(), name) //nolint:usetesting // it outlives a failed test
	require.NoError(t, err)
	report, err := os.Create(filepath.Join(dir, "scenario.log"))
	require.NoError(t, err)

	cmd.Env = append(cmd.Env, scenarioDirectory+"="+dir, "TMPDIR="+dir)
	cmd.Stdout = io.MultiWriter(t.Output(), report)
	cmd.Stderr = cmd.Stdout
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
