//go:build faults && linux

package upgrade_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/procfs"
	"github.com/stretchr/testify/require"
)

// footprint is what a process and its descendants take.
type footprint struct{ threads, megabytes int }

func (f footprint) String() string {
	return fmt.Sprintf("%d threads and %d MB", f.threads, f.megabytes)
}

// fitsBeside allows for the whims of a garbage collector and a scheduler.
func (f footprint) fitsBeside(usual footprint) bool {
	return f.threads <= usual.threads*3/2+8 && f.megabytes <= usual.megabytes*3/2+16
}

// footprints has the largest footprint of each program so far, by its name.
type footprints struct{ release, present map[string]footprint }

func newFootprints() footprints {
	return footprints{release: map[string]footprint{}, present: map[string]footprint{}}
}

func (f footprints) note(k kit, name string, now footprint) {
	largest := f.present
	if k.isRelease {
		largest = f.release
	}
	largest[name] = footprint{max(largest[name].threads, now.threads), max(largest[name].megabytes, now.megabytes)}
}

func (f footprints) judge(t *testing.T) {
	for _, name := range slices.Sorted(maps.Keys(f.release)) {
		t.Logf("%s: %s in the last release, and %s now", name, f.release[name], f.present[name])
		if !f.present[name].fitsBeside(f.release[name]) {
			t.Errorf("%s has grown too much", name)
		}
	}

	// A comparison with the last release would miss a cost for each shard that both versions have.
	many, one := f.present["shards-a"], f.present["agent-a"]
	require.NotZero(t, one)
	require.True(t, many.fitsBeside(footprint{2 * one.threads, one.megabytes}),
		"an agent has %s with %d shards, and %s with one", many, shardCount, one)
}

// measure returns the footprints of processes. It takes the least of several looks, since hooks and checks come and go.
func measure(t *testing.T, processes map[string]*process) map[string]footprint {
	least := map[string]footprint{}
	ticker := time.NewTicker(70 * time.Millisecond)
	defer ticker.Stop()
	for range 3 {
		tree := readProcessTree(t)
		for name, p := range processes {
			p.requireRunning(t)
			now := tree.sum(p.cmd.Process.Pid)
			if before, ok := least[name]; ok {
				now = footprint{min(before.threads, now.threads), min(before.megabytes, now.megabytes)}
			}
			least[name] = now
		}
		<-ticker.C
	}
	return least
}

type processTree struct {
	children map[int][]int
	threads  map[int]int
	private  map[int]uint64 // in bytes; the pages of the program's file are shared
}

func readProcessTree(t *testing.T) processTree {
	all, err := procfs.AllProcs()
	require.NoError(t, err)
	tree := processTree{map[int][]int{}, map[int]int{}, map[int]uint64{}}
	for _, p := range all {
		stat, statErr := p.Stat()
		status, statusErr := p.NewStatus()
		if statErr != nil || statusErr != nil {
			continue // it has ended
		}
		tree.children[stat.PPID] = append(tree.children[stat.PPID], p.PID)
		tree.threads[p.PID], tree.private[p.PID] = stat.NumThreads, status.RssAnon
	}
	return tree
}

func (tree processTree) sum(root int) footprint {
	threads, private := 0, uint64(0)
	for pids := []int{root}; len(pids) > 0; pids = append(pids[1:], tree.children[pids[0]]...) {
		threads, private = threads+tree.threads[pids[0]], private+tree.private[pids[0]]
	}
	return footprint{threads, int(private >> 20)}
}
