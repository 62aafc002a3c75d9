package druidha_test

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// testShort transfers the lead past the next node in the latch, and then fills
// the disk of the new leader.
func testShort(t *testing.T) {
	c := newTrio(t, overlord)
	c.startJournald(1)
	c.start(settings{})
	chosen := c.awaitLatch(3)[2]
	c.transfer(chosen)

	c.disks[chosen].Fill()
	chosen.awaitLog(unfitStandbyLog, 1)
	next := c.awaitOther(chosen)
	status, answer := request(t, http.MethodPost, next.api("task"), task)
	require.Equal(t, http.StatusOK, status, answer)
	c.requireTrueHistory()
	c.requireNoOverlap()
}

// testOrders checks that transfers and an exclusion steer the election, and that
// the history is true, also after a leader was killed.
func testOrders(t *testing.T) {
	c := newTrio(t, overlord)
	c.startJournald(1)
	c.start(settings{})
	var took []time.Duration
	for range 10 {
		last := c.awaitLatch(3)[2] // without the order the second would win
		took = append(took, c.transfer(last))
	}
	t.Logf("the named node leads, 10 times, after %s to %s", slices.Min(took), slices.Max(took))
	require.LessOrEqual(t, slices.Max(took), transferLimit)
	c.requireTrueObservation()

	c.checkExclusion()

	c.awaitLatch(3)
	killed := c.awaitOther(nil)
	killed.process.kill()
	killed.end()
	c.awaitOther(killed)
	c.requireTrueHistory()
	c.requireNoOverlap()
}

// testThreeMembers reports to a cluster of journald, and transfers the lead while
// each of the members is dead.
func testThreeMembers(t *testing.T) {
	c := newTrio(t, overlord)
	c.startJournald(3)
	c.start(settings{})
	c.awaitReported(c.awaitOther(nil))
	c.server.WithoutEachMember(func() {
		took := c.transfer(c.awaitLatch(3)[2])
		t.Logf("the named node leads after %s", took)
		require.LessOrEqual(t, took, transferLimit)
	})
	c.requireTrueHistory()
	c.requireNoOverlap()
}

// checkExclusion excludes the next node in the latch. It must not lead after a
// transfer, a short loss of ZooKeeper or a full disk.
func (c *trio) checkExclusion() {
	c.t.Helper()
	latch := c.awaitLatch(3)
	leader, excluded := latch[0], latch[1]
	terms := len(excluded.times(becameLeaderLog[overlord]))
	c.server.Run("exclude", "druid", excluded.name, "--reason", "a drill")
	require.NotContains(c.t, c.awaitLatch(2), excluded)

	for range 3 {
		leader.loseZooKeeper()
		leader = c.awaitOther(leader)
		c.awaitLatch(2)
	}
	c.awaitReported(leader)
	c.server.Run("transfer", reportedElection, "--reason", "a drill", "--wait", "--timeout", "1m")
	leader = c.awaitOther(leader)
	c.awaitLatch(2)
	c.disks[leader].Fill()
	c.awaitOther(leader)
	require.Len(c.t, excluded.times(becameLeaderLog[overlord]), terms, "the excluded node has led")

	c.disks[leader].Empty()
	c.server.Run("include", "druid", excluded.name, "--reason", "the drill is over")
}

// transfer orders that a node leads, and returns how long that took. No other
// may lead in between.
func (c *trio) transfer(to *node) time.Duration {
	c.t.Helper()
	c.awaitReported(c.awaitOther(to))
	args := []string{"transfer", reportedElection, "--to", to.name, "--reason", "a drill"}
	c.await("journald finds "+to.name+" fit", func() bool {
		_, err := c.server.Try(append(args, "--dry-run")...)
		return err == nil
	})
	before, ordered := len(c.loggedTerms()), time.Now()
	c.server.Run(append(args, "--wait", "--timeout", "2m")...)
	took := since(ordered, c.awaitLeader(to).firstReply)
	require.Len(c.t, c.loggedTerms(), before+1)
	return took
}
