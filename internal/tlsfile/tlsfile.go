// Package tlsfile loads TLS configurations from files.
package tlsfile

import (
	"crypto/tls"
	"errors"
	"fmt"
	"sync/atomic"
	"time"
)

// Files has the paths of a client's PEM files. All are optional.
type Files struct {
	CA          string // verifies the server; if empty, the system's CAs do
	Certificate string // if empty, the client presents no certificate
	Key         string // private key of Certificate
}

// Load returns the TLS configuration, or nil if no path is set. The certificate
// is read for each handshake, since a client may outlive it.
func (f Files) Load() (*tls.Config, error) {
	if f == (Files{}) {
		return nil, nil
	}
	if (f.Certificate == "") != (f.Key == "") {
		return nil, errors.New("a certificate and its key go together: name both files, or none")
	}

	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if f.CA != "" {
		var err error
		if config.RootCAs, err = readCA(f.CA); err != nil {
			return nil, err
		}
	}
	if f.Certificate != "" {
		pair, err := tls.LoadX509KeyPair(f.Certificate, f.Key)
		if err != nil {
			return nil, fmt.Errorf("read the certificate and its key: %w", err)
		}
		config.Certificates = []tls.Certificate{pair}
		config.GetClientCertificate = f.reloadCertificate(&pair)
	}
	return config, nil
}

// reloadCertificate returns a GetClientCertificate callback that reads the
// files at each handshake. That can fail during a rotation, when only one of
// the two files has been replaced. The callback then uses the last good
// certificate, unless it has expired.
func (f Files) reloadCertificate(first *tls.Certificate) func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
	var lastGood atomic.Pointer[tls.Certificate]
	lastGood.Store(first)

	return func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
		pair, err := tls.LoadX509KeyPair(f.Certificate, f.Key)
		if err == nil {
			lastGood.Store(&pair)
		}
		current := lastGood.Load()
		if err != nil && mayHaveExpired(current) {
			return nil, fmt.Errorf("read the certificate and its key: %w", err)
		}

		if request.SupportsCertificate(current) != nil {
			current = &tls.Certificate{} // send none, as crypto/tls does
		}
		return current, nil
	}
}

func mayHaveExpired(c *tls.Certificate) bool {
	return c.Leaf == nil || time.Now().After(c.Leaf.NotAfter)
}
