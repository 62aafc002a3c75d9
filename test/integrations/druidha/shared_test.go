//go:build servers

package druidha_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

const (
	databaseDelay = 5 * time.Second  // of each answer; a start needs six or more
	workerDelay   = 30 * time.Second // likewise; it needs one

	stalledLog = "leads no more: failed: becomeLeader has been"
)

// startedLog has the last step of Druid's becomeLeader.
var startedLog = map[string]string{overlord: "Successfully started lifecycle [task-master]", coordinator: "duty groups"}

func (c *cluster) slowDatabase() { c.database.Delay(0, databaseDelay) }

func (c *cluster) slowWorker() { c.slowWorkerFor(workerDelay) }

// slowWorkerFor announces a MiddleManager without tasks that takes its time to say so.
func (c *cluster) slowWorkerFor(delay time.Duration) (address string) {
	// In Smile: {"resetCounter": false, "counter": {"counter": 0, "hash": 1}, "requests": []}
	const noTasks = ":)\n\x00\xfa\x8bresetCounter\x22\x86counter\xfa\x86counter\xc0\x83hash\xc2\xfb\x87requests\xf8\xf9\xfb"
	worker := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		select {
		case <-time.After(delay):
			_, _ = io.WriteString(w, noTasks) // the Overlord may be gone
		case <-r.Context().Done():
		case <-c.t.Context().Done():
		}
	}))
	require.NoError(c.t, worker.Listener.Close())
	worker.Listener, _ = c.addWorker()
	worker.Start()
	c.t.Cleanup(worker.Close)
	return worker.Listener.Addr().String()
}

// slowStart delays the start of every node for longer than startLimit.
type slowStart struct {
	name, role string
	slowDown   func(*cluster)
	givenUp    int // starts, by the extension
}

// A slow worker can't be told from one that never answers (druid #20339), so it costs one start.
var slowStarts = []slowStart{
	{"slow database of Overlords", overlord, (*cluster).slowDatabase, 0},
	{"slow database of Coordinators", coordinator, (*cluster).slowDatabase, 0},
	{"slow worker", overlord, (*cluster).slowWorker, 1},
}

// test has the leader lose ZooKeeper, and awaits the next one. If extra is nil, Druid is alone.
func (s slowStart) test(t *testing.T, extra settings) {
	c := startPairs(t, installed.druid, extra, s.role)[0]
	leader, standby := c.leader()
	leader.awaitLog(startedLog[s.role], 1)
	c.awaitLatch(2)
	count := func(text string) int { return len(leader.times(text)) + len(standby.times(text)) }
	attempts, starts := count(becameLeaderLog[s.role]), count(startedLog[s.role])
	if extra == nil {
		s.givenUp = 0
	}

	s.slowDown(c.cluster)
	leader.loseZooKeeper()
	c.await("a node has started", func() bool { return count(startedLog[s.role]) > starts })
	took := since(standby.times(becameLeaderLog[s.role])[0], time.Now())
	t.Logf("a node works %s after the election", took)
	require.Greater(t, took, startLimit+startGrace)
	require.Equal(t, s.givenUp, count(stalledLog), "starts that were given up")
	require.Equal(t, attempts+s.givenUp+1, count(becameLeaderLog[s.role]), "starts")
	c.requireNoOverlap()
}

// testLostDatabase takes ZooKeeper and the database from a leading Coordinator, and returns
// ZooKeeper first. Its next start fails, and so does the attempt to clean up after that.
// Without the extension, Druid 33 lives through that, and Druid 39 exits.
func testLostDatabase(t *testing.T, druid release, extra settings) {
	c := newCluster(t)
	c.druid = druid
	n := c.node("a", coordinator, t.TempDir())
	n.start(extra)
	n.awaitLog(startedLog[coordinator], 1)

	c.database.Cut()
	n.loseZooKeeper()
	n.awaitLog(becameLeaderLog[coordinator], 3) // the second one has failed
	c.database.Resume()
	c.await("it answers from the database", func() bool {
		status, _ := n.get("/druid/coordinator/v1/metadata/datasources?includeUnused")
		return status == http.StatusOK
	})
	c.awaitLeader(n)
}
