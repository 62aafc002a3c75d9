// Package tlsfile loads TLS configurations from files.
package tlsfile

import (
	"crypto/tls"
	"errors"
	"fmt"
	"sync/atomic"
	"time"
)

// Files has the paths of PEM files. Without a CA file, the CAs of the system
// are trusted. Without a certificate file, the client sends no certificate.
type Files struct {
	CA          string // verifies the server
	Certificate string // of the client
	Key         string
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

// reloadCertificate returns a function that reads the certificate again. While
// the files are being replaced, the previous one stays in use until it expires.
func (f Files) reloadCertificate(first *tls.Certificate) func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
	var latest atomic.Pointer[tls.Certificate]
	latest.Store(first)
	return func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
		pair, err := tls.LoadX509KeyPair(f.Certificate, f.Key)
		if err == nil {
			latest.Store(&pair)
		}
		current := latest.Load()
		if err != nil && (current.Leaf == nil || time.Now().After(current.Leaf.NotAfter)) {
			return nil, fmt.Errorf("read the certificate and its key: %w", err)
		}
		if request.SupportsCertificate(current) != nil {
			current = &tls.Certificate{} // send none, as crypto/tls does
		}
		return current, nil
	}
}
