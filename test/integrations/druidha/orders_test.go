//go:build servers

package druidha_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/replay"
)

// testShort transfers the lead past the next node in the latch, and then fills
// the disk of the new leader.
func testShort(t *testing.T) {
	c := newTrio(t, overlord)
	c.startJournald(1)
	c.start(settings{})
	chosen := c.awaitLatch(3)[2]
	c.transfer(chosen)
	require.Regexp(t, `"kind":\s*"zk",\s*"revision":\s*[1-9]`, c.server.Run("describe", reportedElection, "-o", "json"))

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

	c.checkKill()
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

// checkKill kills the leader. Its term must end at its last heartbeat, and the gap
// must state bounds that have the kill between them.
func (c *trio) checkKill() {
	c.t.Helper()
	const heartbeat = 5 * time.Second
	leader := c.awaitLatch(3)[0]
	c.awaitReported(leader)
	killed := time.Now()
	leader.process.kill()
	dead := time.Now()
	leader.end()
	next := c.awaitOther(leader)
	c.awaitReported(next)

	var gap replay.Entry
	c.await("journald has a gap after the kill", func() bool {
		output, err := c.server.Try("replay", reportedElection, "--gaps", "-o", "json") // an outage is exit code 1
		var found struct{ Entries []replay.Entry }
		require.NoError(c.t, json.Unmarshal([]byte(output), &found), "%v", err)
		for _, e := range found.Entries {
			if e.What == "gap" && e.Time.After(dead) {
				gap = e
			}
		}
		return !gap.BoundedUntil.IsZero()
	})
	c.t.Logf("the killed leader's term ends %s before the kill, with a bound %s after it: %s",
		since(gap.Since, killed), since(killed, gap.BoundedUntil), gap.Says)
	require.WithinRange(c.t, gap.Since, killed.Add(-heartbeat-historyLimit), dead)
	end := gap.Since.Add(time.Duration(gap.Lasted))
	require.WithinRange(c.t, gap.BoundedUntil, dead, end)
	require.WithinDuration(c.t, next.last(becameLeaderLog[overlord]), end, historyLimit)
	terms := c.history(reportedElection)
	require.WithinDuration(c.t, gap.Since, terms[len(terms)-2].Ended, time.Millisecond)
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
