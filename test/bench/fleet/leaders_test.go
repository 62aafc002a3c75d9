//go:build servers

package fleet_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/test/testenv"
)

// managedGroup has the default lease, unlike the fleet.
func managedGroup() string {
	lease := policy.Default().Lease
	return fmt.Sprintf("  - {name: managed, policy: {election: managed, lease: {duration: %s, renewEvery: %s}}}\n",
		lease.Duration, lease.RenewEvery)
}

// lead starts managed leaders beside the fleet. They are processes, since this one is as overloaded as journald.
// It returns a function that counts how often their work has been stopped.
func (f *fleet) lead(leaders int) (lost func() int) {
	file := filepath.Join(f.b.TempDir(), "terms")
	require.NoError(f.b, os.WriteFile(file, nil, 0o600))
	count := func(word string) int {
		text, err := os.ReadFile(file)
		require.NoError(f.b, err)
		return bytes.Count(text, []byte(word))
	}
	for i := range leaders {
		run := bin.Command(f.ctx, "run", fmt.Sprint("managed/c", i), "--server", strings.Join(f.servers.urls(), ","), "--",
			"sh", "-c", `trap 'echo stop >>"$0"; exit' TERM; echo start >>"$0"; sleep infinity & wait`, file)
		testenv.Leash(run)
		require.NoError(f.b, run.Start())
		f.b.Cleanup(func() { _ = run.Wait() }) // it reports the kill
	}
	patiently.Until(f.b, "all managed leaders work", func() bool { return count("start") >= leaders })
	return func() int { return count("stop") }
}
