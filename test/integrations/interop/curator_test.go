//go:build faults

package interop_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/uuid"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/adapters/zk"
	"github.com/leadership-journal/journald/journal"
)

// TestCuratorReadsTheLatch changes the leader of a latch while Curator reads it
// in a tight loop. Every read must find a leader until it is withdrawn. With
// other ways of updating a latch, half of the reads were measured to find none.
func TestCuratorReadsTheLatch(t *testing.T) {
	const (
		overlord = "overlord"
		moves    = 1000
	)
	name := uuid.NewString() // ZooKeeper is shared
	latch := "/" + name + "/druid/overlord/_OVERLORD"
	target, _ := zookeeperTarget(t, journal.Target{
		Name: name, Kind: zk.Kind, Layout: zk.Latch, Path: latch, Components: []string{overlord},
	})
	w := newWriter(t, target, func(s state) state { return state{address: s.address} }, overlord)
	r := curatorProgram(t, "LatchReader").start(t, strings.Join(zookeeper.Servers(t), ","),
		latch, overlord)

	for i := range moves {
		w.setLeader(overlord, fmt.Sprintf("https://10.0.%d.%d:8290", i/256, i%256))
		if i%10 == 0 {
			w.awaitRead(r) // ensure that reads interleave with the writes
		}
	}
	w.awaitRead(r)

	w.withdraw(overlord)
	w.awaitRead(r)
	w.setLeader(overlord, "https://druid-overlord-0.example:8290/"+strings.Repeat("x",
		2000)+"/Zürich/😀")
	w.awaitRead(r)
	lines := r.end()
	require.True(t, w.wasRead(lines))
	reads := lines[len(lines)-1].Reads
	t.Logf("%d reads, %d of them found a change", reads, len(lines)-2)
	require.Greater(t, reads, moves/10)
}
