package server

import (
	"crypto/tls"
	"net"
)

// TLSListener encrypts the connections of a TCP listener.
type TLSListener struct {
	*net.TCPListener
	Config *tls.Config
}

// Accept implements [net.Listener].
func (l TLSListener) Accept() (net.Conn, error) {
	conn, err := l.TCPListener.Accept()
	if err != nil {
		return nil, err
	}
	return tls.Server(conn, l.Config), nil
}
