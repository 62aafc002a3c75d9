//go:build servers

package druidha_test

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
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
	n.c.await(n.name+" is fit", func() bool { return n.c.exists(n.mark()) })
}

func (n *node) mark() string {
	return n.c.base + latches[n.role] + ".fit/" + url.QueryEscape(n.id())
}

// awaitLatch waits until the latch has so many nodes, and returns them in order.
func (c *cluster) awaitLatch(size int) (members []*node) {
	c.t.Helper()
	latch := c.base + latches[c.nodes[0].role]
	c.await(fmt.Sprintf("the latch has %d nodes", size), func() bool {
		members = nil
		places, _, err := c.connect().Children(latch)
		number := func(place string) string { return place[strings.LastIndex(place, "-"):] }
		slices.SortFunc(places, func(a, b string) int { return strings.Compare(number(a), number(b)) })
		for _, place := range places {
			id, _, err := c.connect().Get(latch + "/" + place)
			if i := slices.IndexFunc(c.nodes, func(n *node) bool { return n.id() == string(id) }); err == nil && i >= 0 {
				members = append(members, c.nodes[i])
			}
		}
		return err == nil && len(members) == size
	})
	return members
}

// session returns the node's session of ZooKeeper, which owns its announcement.
func (n *node) session() (id int64) {
	n.t.Helper()
	announcement := n.c.base + "/internal-discovery/" + strings.ToUpper(n.role) + "/" + n.address
	n.c.await(n.name+" is announced", func() bool {
		found, stat, err := n.c.connect().Exists(announcement)
		if err == nil && found {
			id = stat.EphemeralOwner
		}
		return id != 0
	})
	return id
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
