package server

import (
	"crypto/tls"
	"net"

	"github.com/leadership-journal/journald/internal/lib/turnstile"
)

// NewTLSListener encrypts the connections of a TCP listener. It takes over the config, which must have GetConfigForClient.
func NewTLSListener(tcp *net.TCPListener, config *tls.Config) net.Listener {
	turnstile.PaceHandshakes(config)
	return tlsListener{TCPListener: tcp, config: config}
}

// tlsListener differs from that of package tls in that it gives access to its socket, whose backlog a pacer shortens.
type tlsListener struct {
	*net.TCPListener
	config *tls.Config
}

// Accept implements [net.Listener].
func (l tlsListener) Accept() (net.Conn, error) {
	conn, err := l.TCPListener.Accept()
	if err != nil {
		return nil, err
	}
	return tls.Server(conn, l.config), nil
}
