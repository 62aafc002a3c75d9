package natslog

import (
	"net"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/network"
	"github.com/leadership-journal/journald/internal/nats/natsconn"
)

// impatientDialer gives up on a server that is dead or frozen, so that the
// client goes on to the next. The kernel of a frozen server accepts connections.
// The handshake, which a busy server may be slow at, keeps its longer timeout.
type impatientDialer struct{}

func (impatientDialer) Dial(protocol, address string) (net.Conn, error) {
	conn, err := network.Via(&net.Dialer{Timeout: natsconn.SilentServerTimeout}).Dial(protocol, address)
	if err != nil {
		return nil, err
	}
	silence := time.AfterFunc(natsconn.SilentServerTimeout, func() { _ = conn.SetReadDeadline(time.Now()) })
	return &greetedConn{Conn: conn, greeted: sync.OnceValue(silence.Stop)}, nil
}

// greetedConn calls greeted when the server has sent something.
type greetedConn struct {
	net.Conn
	greeted func() bool
}

func (c *greetedConn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	c.greeted()
	return n, err
}
