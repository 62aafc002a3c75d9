package tlsfile

import (
	"crypto/tls"
	"crypto/x509"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/reread"
)

// ServerFiles has the paths of a server's PEM files. With a file of client CAs,
// clients may send a certificate, which must then be valid.
type ServerFiles struct {
	Certificate, Key string
	ClientCA         string // if empty, client certificates are not requested
}

// Server has the present content of [ServerFiles]. If a file can't be read
// again, its content from before stays in use.
type Server struct {
	file  *reread.File[*material]
	peers sync.Map // of each admitted peer's certificate: an admission
}

// Open reads the files.
func (f ServerFiles) Open(logger *slog.Logger) (*Server, error) {
	s := &Server{file: Files{CA: f.ClientCA, Certificate: f.Certificate, Key: f.Key}.watch(logger)}
	return s, s.Err()
}

// Err tells why the files can't be read now, or returns nil.
func (s *Server) Err() error { return s.file.Err() }

// Certificate returns the certificate that the server shows.
func (s *Server) Certificate() *tls.Certificate { return &s.file.Get().pair }

// Config returns a configuration for a listener.
func (s *Server) Config() *tls.Config {
	base := func() *tls.Config {
		return &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"h2", "http/1.1"}}
	}
	listener := base()
	listener.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) {
		m, config := s.file.Get(), base()
		config.Certificates = []tls.Certificate{m.pair}
		if m.pool != nil {
			config.ClientAuth, config.ClientCAs = tls.VerifyClientCertIfGiven, m.pool
		}
		return config, nil
	}
	return listener
}

// VerifyClient returns an error if a handshake would now refuse the certificate
// of an open connection. It is cheap enough for each request: signatures are
// checked again only if the chains of the handshake no longer hold.
func (s *Server) VerifyClient(state *tls.ConnectionState) error {
	m, now := s.file.Get(), time.Now()
	hasExpired := func(c *x509.Certificate) bool { return now.After(c.NotAfter) }
	for _, chain := range state.VerifiedChains {
		if slices.ContainsFunc(m.authorities, chain[len(chain)-1].Equal) && !slices.ContainsFunc(chain, hasExpired) {
			return nil
		}
	}
	return verifyChain(state.PeerCertificates, m.pool, x509.ExtKeyUsageClientAuth)
}
