//go:build servers

package druidha_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv/loopdisk"
)

const (
	outage      = 45 * time.Second // longer than a session, which lasts 30 s
	settleTime  = 40 * time.Second // for expired sessions to be removed and take effect
	returnLimit = 3 * time.Second  // from ZooKeeper's return to a leader
)

// pair is two nodes of one role, of which the second may have a full disk.
type pair struct {
	*cluster
	unfit bool
}

func startPairs(t *testing.T, druid release, extra settings, roles ...string) (pairs []pair) {
	t.Helper()
	c := newCluster(t)
	c.druid, c.pollInterval = druid, 100*time.Millisecond
	for i, role := range roles {
		p := pair{cluster: c.withBasePath(fmt.Sprintf("/druid-%d", i)), unfit: i%2 == 1}
		for j, disk := range []string{t.TempDir(), t.TempDir()} {
			if p.unfit && j == 1 {
				full := loopdisk.New(t, 32, 1024)
				full.Fill()
				disk = full.Path()
			}
			n := p.node(fmt.Sprintf("%s-%d%c", role, i, 'a'+j), role, t.TempDir())
			if extra != nil {
				extra["druid.journald.diskPaths"] = `["` + disk + `"]`
			}
			n.start(extra)
		}
		pairs = append(pairs, p)
	}
	for _, p := range pairs {
		for _, n := range p.nodes {
			n.awaitServing()
		}
		p.leader()
	}
	return pairs
}

// testOutage stops ZooKeeper for longer than the session timeout. The limits
// count from the moment both nodes of a pair have reconnected, because that
// delay depends on their ZooKeeper clients.
func testOutage(t *testing.T, druid release, rounds int, roles ...string) {
	pairs := startPairs(t, druid, settings{}, roles...)
	for _, p := range pairs {
		p.nodes[0].awaitFit()
	}
	for round := range rounds {
		returned := pairs[0].interrupt()
		for _, p := range pairs {
			p.await("the fit node leads", func() bool {
				leader, _ := p.leader()
				return !p.unfit || leader == p.nodes[0]
			})
		}
		<-time.After(time.Until(returned.Add(settleTime)))
		for _, p := range pairs {
			leader, _ := p.leader()
			claim, _ := leader.leads()
			first, connected := p.firstLeader(returned), p.connected()
			t.Logf("round %d: both are connected %s after ZooKeeper's return, somebody leads after %s, %s after %s",
				round+1,
				since(returned, connected), since(returned, first), leader.name,
				since(returned, claim.firstReply))
			require.LessOrEqual(t, first.Sub(connected), returnLimit)
			require.LessOrEqual(t, claim.firstReply.Sub(connected), moveLimit)
			p.requireNoOverlap()
		}
	}
}

func since(from, to time.Time) time.Duration { return to.Sub(from).Round(time.Millisecond) }

// connected returns the time at which the last node reconnected to ZooKeeper.
func (c *cluster) connected() (last time.Time) {
	c.t.Helper()
	for _, n := range c.nodes {
		if at := n.last("State change: RECONNECTED"); at.After(last) {
			last = at
		}
	}
	return last
}

// interrupt stops ZooKeeper, restarts it after the outage, and returns the time
// of recovery. The proxy stays cut until then, because ZooKeeper 3.8 may stall
// a client that connects during startup for half a minute.
func (c *cluster) interrupt() (returned time.Time) {
	c.t.Helper()
	c.proxy.Cut()
	defer c.proxy.Resume()
	require.NoError(c.t, c.zookeeper.Kill(0))
	<-time.After(outage)
	require.NoError(c.t, c.zookeeper.Start(0))
	require.NoError(c.t, c.zookeeper.AwaitQuorum(c.t.Context()))
	return time.Now()
}

// firstLeader returns the start of the earliest claim after since.
func (c *cluster) firstLeader(since time.Time) (first time.Time) {
	c.t.Helper()
	for _, n := range c.nodes {
		for _, claim := range n.list() {
			if claim.firstReply.After(since) && (first.IsZero() || claim.firstReply.Before(first)) {
				first = claim.firstReply
			}
		}
	}
	require.False(c.t, first.IsZero(), "no node became leader")
	return first
}

// testStockOutage is a fault of Druid 33 without the extension: two nodes lead once the
// sessions from before the outage have ended. Druid 39 does not have it.
func testStockOutage(t *testing.T, roles ...string) {
	pairs := startPairs(t, oldestDruid(t), nil, roles...)
	returned := pairs[0].interrupt()
	for _, p := range pairs {
		a, b := p.nodes[0], p.nodes[1]
		p.await("two nodes lead at once", func() bool {
			return overlap(a.list(), b.list()) > time.Second
		})
		t.Logf("%s and %s both lead %s after ZooKeeper's return",
			a.name, b.name, time.Since(returned).Round(time.Second))
	}
}
