//go:build chaos

package chaos_test

import (
	"fmt"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// host is a machine: a network namespace with one address.
type host struct {
	name, ip, mac string
	process       *process                  // its newest server, or nil
	cutOffAt      atomic.Pointer[time.Time] // nil while it can hear its peers
}

// network joins five hosts by a bridge. The bridge belongs to the hub, the
// namespace of the test, which has all clients and the targets.
type network struct {
	t       *testing.T
	hub     *host
	hosts   []*host
	dropped [][2]*host
}

func newNetwork(t *testing.T) *network {
	n := &network{t: t, hub: &host{name: "hub", ip: "10.77.0.254", mac: "02:00:00:00:00:fe"}}
	n.run("mount -t tmpfs tmpfs /run") // keeps the names of the namespaces private
	n.run("ip netns attach hub 1")
	n.run("ip link add eth0 address %s type bridge", n.hub.mac)
	n.connect(n.hub)

	for i, name := range []string{"a", "b", "c", "d", "e"} {
		h := &host{name: name, ip: fmt.Sprint("10.77.0.", i+1), mac: fmt.Sprint("02:00:00:00:00:0", i+1)}
		n.run("ip netns add %s", name)
		n.run("ip link add to-%s up master eth0 type veth peer name eth0 address %s netns %[1]s", name, h.mac)
		n.connect(h)
		n.hosts = append(n.hosts, h)
	}
	return n
}

func (n *network) connect(h *host) {
	n.run("ip -n %s address add %s/24 dev eth0", h.name, h.ip)
	n.run("ip -n %s link set eth0 up", h.name)
	n.run("ip -n %s link set lo up", h.name)
}

func (n *network) run(format string, args ...any) {
	words := strings.Fields(fmt.Sprintf(format, args...))
	output, err := exec.Command(words[0], words[1:]...).CombinedOutput()
	require.NoError(n.t, err, "%s: %s", words, output)
}

// drop loses all packets in one direction. They go to a MAC address that no
// host has, so the sender gets no error, as with a broken switch.
func (n *network) drop(from, to *host) {
	n.deliver(from, to, "02:00:00:00:99:99")
	n.dropped = append(n.dropped, [2]*host{from, to})
}

// cut loses all packets between h and each of the others.
func (n *network) cut(h *host, others ...*host) {
	for _, other := range others {
		n.drop(h, other)
		n.drop(other, h)
	}
}

// heal ends all losses of packets.
func (n *network) heal() {
	for _, h := range n.hosts {
		h.cutOffAt.Store(nil)
	}
	for _, link := range n.dropped {
		n.deliver(link[0], link[1], link[1].mac)
	}
	n.dropped = nil
}

func (n *network) deliver(from, to *host, mac string) {
	n.run("ip -n %s neighbor replace %s lladdr %s dev eth0 nud permanent", from.name, to.ip, mac)
}
