//go:build faults && linux

package run_test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv/wait"
)

// TestMoveToManagedElectionsAndBack follows docs/guides/report-a-lock.md with three replicas on a real Lease.
func TestMoveToManagedElectionsAndBack(t *testing.T) {
	t.Parallel()
	kubeconfig, _, _ := pod(t)
	file, job := filepath.Join(t.TempDir(), "journald.yaml"), writeJob(t, "")
	configure := func(election string) {
		policy := "{election: " + election + ", flapping: 100, leaderlessAfter: 2s, lease: {duration: 6s, renewEvery: 1s}}"
		require.NoError(t, os.WriteFile(file, []byte("groups: [{name: shop, policy: "+policy+"}]"), 0o600))
	}
	configure("external")
	server := bin.Start(t, "--data", t.TempDir(), "--config", file)
	u, reloads := userOf(t, server), 0
	switchTo := func(election string) {
		configure(election)
		server.Signal(syscall.SIGHUP)
		reloads++
		wait.Until(t, "it has reloaded", func() bool { return strings.Count(server.Output(), "configuration reloaded") == reloads })
	}

	var all []*process
	start := func(name, rest string) *process {
		all = append(all, u.start("run shop/beat --name "+name+" "+rest+" --", job))
		return all[len(all)-1]
	}
	stop := func(p *process) {
		p.signal(syscall.SIGTERM)
		p.exit()
	}
	lease := "--lease beat --lease-duration 5m --kubeconfig " + kubeconfig
	both := "-- env -u JOURNALD_SERVER " + bin.Command(t.Context()).Path + " run shop/beat " + lease

	old1 := start("old-1", lease).says(" started\n")
	old2 := start("old-2", lease).says("standing by")
	u.await("get leaders shop", "confirmed old-1 ")
	switchTo("managed")

	// Even a replica without the old lock waits, also for the standby that wins the freed Lease.
	hasty := start("hasty", "").says("standing by")
	stop(old1)
	old2.says(" started\n")
	u.await("check shop", "old-2 claims a lock outside journald")
	wait.For{AtMost: 18 * time.Second, Every: time.Second}.Holds(func() bool { return strings.Contains(hasty.String(), " started\n") })
	require.NotContains(t, hasty.String(), " started\n")
	stop(hasty)

	both1 := start("both-1", both)
	stop(old2)
	both1.says(" started\n")
	new1 := start("new-1", "").says("standing by")
	stop(both1)
	new1.says(" started\n")

	both2 := start("both-2", both).says("standing by")
	stop(new1)
	both2.says(" started\n")
	old3 := start("old-3", lease).says("standing by")
	stop(both2)
	old3.says(" started\n")
	switchTo("external")
	u.await("get leaders shop", "confirmed old-3 ")

	for _, p := range all {
		require.NotContains(t, p.String(), "two jobs")
	}
}
