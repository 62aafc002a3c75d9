package natslog

import (
	"context"
	"errors"
	"net"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/network"
)

// silentServerTimeout is how long a client waits for a sign of life that costs
// the server no work: the answer to a ping, or the greeting of a connection.
const silentServerTimeout = 1500 * time.Millisecond

// CheckServerAfter takes the result of a request that can't wait long. After a
// timeout it pings the server in the background, and moves to another one if
// there is no answer. The connection's own pings take 15 s to find a frozen
// server, which is longer than a lease can bear.
func (l *Log) CheckServerAfter(err error) {
	if !errors.Is(err, context.DeadlineExceeded) || len(l.nc.Servers()) < 2 || l.isCheckingServer.Swap(true) {
		return
	}
	go func() { // ends with the timeout, or with the connection
		defer l.isCheckingServer.Store(false)
		reconnects := l.nc.Stats().Reconnects
		if l.nc.FlushTimeout(silentServerTimeout) != nil && l.nc.IsConnected() && l.nc.Stats().Reconnects == reconnects {
			l.logger.Warn("the NATS server does not answer, moving to another one")
			_ = l.nc.ForceReconnect() // fails only if the connection is closed
		}
	}()
}

// impatientDialer gives up on a server that is dead or frozen, so that the
// client goes on to the next. The kernel of a frozen server accepts connections.
// The handshake, which a busy server may be slow at, keeps its longer timeout.
type impatientDialer struct{}

func (impatientDialer) Dial(protocol, address string) (net.Conn, error) {
	conn, err := network.Via(&net.Dialer{Timeout: silentServerTimeout}).Dial(protocol, address)
	if err != nil {
		return nil, err
	}
	silence := time.AfterFunc(silentServerTimeout, func() { _ = conn.SetReadDeadline(time.Now()) })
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
