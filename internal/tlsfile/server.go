package tlsfile

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log/slog"
	"os"
	"sync"
	"time"
)

// ServerFiles has the paths of a server's PEM files. With a file of client CAs,
// clients may send a certificate, which must then be valid.
type ServerFiles struct {
	Certificate, Key string
	ClientCA         string // if empty, client certificates are not requested
}

// Load returns the TLS configuration of the server. It reads the files again
// when they change. If that fails, the files from before stay in use.
func (f ServerFiles) Load(logger *slog.Logger) (*tls.Config, error) {
	// Take the version first, so that a rotation during the read is noticed.
	s := &serverConfig{files: f, logger: logger, version: f.version()}
	current, err := s.read()
	if err != nil {
		return nil, err
	}
	s.current = current
	s.checked = time.Now()

	return &tls.Config{
		MinVersion:         tls.VersionTLS12,
		NextProtos:         []string{"h2", "http/1.1"},
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return s.get(), nil },
	}, nil
}

// serverConfig lets certificates be rotated without a restart. It needs no
// goroutine: each handshake calls get, which reloads the files if they have
// changed.
type serverConfig struct {
	files  ServerFiles
	logger *slog.Logger

	mu      sync.Mutex  // guards the fields below
	current *tls.Config // the last configuration that loaded successfully
	version string      // version of the files that current was loaded from
	checked time.Time   // when the files were last checked for changes
}

// checkInterval is the minimum time between two checks for changed files.
const checkInterval = time.Second

func (s *serverConfig) get() *tls.Config {
	s.mu.Lock()
	defer s.mu.Unlock()

	if time.Since(s.checked) < checkInterval {
		return s.current
	}
	s.checked = time.Now()
	version := s.files.version()
	if version == s.version {
		return s.current
	}

	next, err := s.read()
	if err != nil {
		// A rotation may have replaced the certificate but not yet the
		// key. s.version is unchanged, so the next check tries again.
		s.logger.Error("TLS files not read again; those from before stay in use", "error", err)
		return s.current
	}
	s.current, s.version = next, version
	s.logger.Info("TLS files read again", "certificate", s.files.Certificate)
	return next
}

// version returns a fingerprint of the files' modification times and sizes.
func (f ServerFiles) version() (version string) {
	for _, path := range []string{f.Certificate, f.Key, f.ClientCA} {
		if info, err := os.Stat(path); err == nil {
			version += fmt.Sprintln(info.ModTime().UnixNano(), info.Size())
		}
	}
	return version
}

func (s *serverConfig) read() (*tls.Config, error) {
	pair, err := tls.LoadX509KeyPair(s.files.Certificate, s.files.Key)
	if err != nil {
		return nil, fmt.Errorf("read the certificate and its key: %w", err)
	}

	config := &tls.Config{
		MinVersion:   tls.VersionTLS12,
		NextProtos:   []string{"h2", "http/1.1"},
		Certificates: []tls.Certificate{pair},
	}
	if s.files.ClientCA == "" {
		return config, nil
	}
	config.ClientAuth = tls.VerifyClientCertIfGiven
	config.ClientCAs, err = readCA(s.files.ClientCA)
	return config, err
}

// readCA reads the certificates in a PEM file.
func readCA(path string) (*x509.CertPool, error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read the CA: %w", err)
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("the CA: %s has no certificate in PEM", path)
	}
	return pool, nil
}
