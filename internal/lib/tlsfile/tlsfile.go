// Package tlsfile loads TLS configurations from files, and reads the files again
// when they change.
//
// TLS shows a certificate once for each connection, and a connection may last
// for days. So a server checks it again with [Server.VerifyClient], and a client
// with a [Transport] connects anew when it is refused.
package tlsfile

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/reread"
)

// Files has the paths of a client's PEM files. All are optional.
type Files struct {
	CA          string // verifies the server; if empty, the system's CAs do
	Certificate string // if empty, the client presents no certificate
	Key         string // private key of Certificate
}

// Load is [Files.LoadLogged] without a log.
func (f Files) Load() (*tls.Config, error) { return f.LoadLogged(slog.New(slog.DiscardHandler)) }

// LoadLogged returns the TLS configuration, or nil if no path is set. Each
// handshake shows the certificate that the files have then. Package tls has no
// such callback for the authorities, so [Current] returns a configuration with
// the present ones.
func (f Files) LoadLogged(logger *slog.Logger) (*tls.Config, error) {
	if f == (Files{}) {
		return nil, nil
	}
	if (f.Certificate == "") != (f.Key == "") {
		return nil, errors.New("a certificate and its key go together: name both files, or none")
	}

	c := &clientConfig{file: f.watch(logger)}
	if err := c.file.Err(); err != nil {
		return nil, err
	}
	return c.current(nil)
}

// Watch returns a function that tells why the files can't be read now, or nil.
func (f Files) Watch(logger *slog.Logger) func() error { return f.watch(logger).Err }

// Current returns the configuration for a handshake now. For a client it is the
// same pointer until the files change.
func Current(config *tls.Config) (*tls.Config, error) {
	if config == nil || config.GetConfigForClient == nil {
		return config, nil
	}
	return config.GetConfigForClient(&tls.ClientHelloInfo{})
}

type clientConfig struct {
	file *reread.File[*material]

	mu     sync.Mutex
	source *material // of config
	config *tls.Config
}

func (c *clientConfig) current(*tls.ClientHelloInfo) (*tls.Config, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	m, _ := c.file.Latest() // the error is logged, and the files from before stay in use
	if m == c.source {
		return c.config, nil
	}

	// A client never calls GetConfigForClient, so it is free for Current.
	config := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: m.pool, GetConfigForClient: c.current}
	if len(m.pair.Certificate) > 0 {
		config.Certificates = []tls.Certificate{m.pair}
		config.GetClientCertificate = c.certificate
	}
	c.source, c.config = m, config
	return config, nil
}

// certificate returns the last pair that could be read. Once that has expired,
// the reason for which there is no newer one is the better error.
func (c *clientConfig) certificate(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
	m, err := c.file.Latest()
	if err != nil && (m.pair.Leaf == nil || time.Now().After(m.pair.Leaf.NotAfter)) {
		return nil, err
	}
	pair := &m.pair
	if request.SupportsCertificate(pair) != nil {
		pair = &tls.Certificate{} // send none, as crypto/tls does
	}
	return pair, nil
}
