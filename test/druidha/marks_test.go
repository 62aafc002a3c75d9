package druidha_test

import (
	"net/url"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/stretchr/testify/require"
)

// latches maps a role to its election path, relative to the base path.
var latches = map[string]string{
	overlord:    "/overlord/_OVERLORD",
	coordinator: "/coordinator/_COORDINATOR",
}

// awaitFit waits until the node has marked itself fit in ZooKeeper.
func (n *node) awaitFit() {
	n.t.Helper()
	mark := n.c.base + latches[n.role] + ".fit/" + url.QueryEscape(n.id())
	n.c.await(n.name+" is fit", func() bool { return n.c.exists(mark) })
}

func (c *cluster) exists(path string) bool {
	c.t.Helper()
	found, _, err := c.connect().Exists(path)
	return err == nil && found
}

// connect returns the test's own client of ZooKeeper.
func (c *cluster) connect() *zk.Conn {
	c.t.Helper()
	if c.client == nil {
		client, _, err := zk.Connect(c.zookeeper.Servers(), 10*time.Second,
			zk.WithLogger(discardLogger{}))
		require.NoError(c.t, err)
		c.t.Cleanup(client.Close)
		c.client = client
	}
	return c.client
}

// discardLogger suppresses the client's log output during outages.
type discardLogger struct{}

func (discardLogger) Printf(string, ...any) {}
