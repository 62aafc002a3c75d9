//go:build faults && linux

// Package upgrade_test plays the last release's manual against this version, and this version's clients against that release.
//
// `make test-upgrade` runs it with the Makefile's LAST_RELEASE. It needs root, since journald runs in a network namespace of its own, where
// clients reach it by a host name. The gate leaves out TestChart, TestGoNames and TestCommandsWithIdentities.
//
// A journey runs two replicas of each service. One journey upgrades the server first, and another the clients. Each goes back, goes
// forward again, and finishes. Of two upgraded replicas, one runs this tree's example, and the other the release's example with this
// tree's packages. A journey requires that:
//
//   - `config validate --server` passes before each change of the server;
//   - each service hands over and back at every stage, sooner than a lease could expire;
//   - the workers' own logs show no overlap, and no term beyond those handovers;
//   - no program takes many more threads or much more memory than in the release, and an agent's footprint does not follow its shards.
//
// It finds samples by their content and examples by their path, and does so in both trees. So a new release needs no change here.
// A new client is a row in services_test.go, and a new command a row in commands_test.go.
package upgrade_test

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv/journald"
	"github.com/leadership-journal/journald/test/testenv/netns"
	"github.com/leadership-journal/journald/test/testenv/wait"
)

const (
	lease    = time.Minute      // outlasts a restart of journald on a busy machine
	patience = 45 * time.Second // less than the lease, so that no expiry passes for a handover
)

var (
	program journald.Program
	soon    = wait.For{AtMost: patience, Every: 400 * time.Millisecond}
)

func TestMain(m *testing.M) { os.Exit(program.Run(m)) }

// isolated runs a test in a network of its own. That has no route out, so all downloads and builds come first.
func isolated(t *testing.T, test func(kits)) {
	t.Parallel()
	k := newKits(t)
	if !netns.IsInside(t) {
		k.build(t)
	}
	netns.Isolated(t, func() {
		netns.Run(t, "mount -t tmpfs tmpfs /dev/shm") // there an agent would meet the guard of its namesake in another test
		test(k)
	}, "JOURNALD_PROGRAM="+k.present.program)
}

// scratch returns a directory for programs that still write when the test cleans up. It vanishes with the isolated test.
func scratch(t *testing.T) string {
	require.True(t, netns.IsInside(t))
	dir, err := os.MkdirTemp("/dev/shm", "") //nolint:usetesting // the removal would race with the programs
	require.NoError(t, err)
	return dir
}
