package tlsfile

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
)

// LoadPeer returns the configuration for both ends of the connections in a
// cluster. A peer needs a server certificate from ClientCA for one of the
// hosts, since the same CA may sign the certificates of clients. The files are
// read again when they change.
func (f ServerFiles) LoadPeer(hosts []string, logger *slog.Logger) (*tls.Config, error) {
	files, err := f.Load(logger)
	if err != nil {
		return nil, err
	}
	certificate := func() (*tls.Certificate, error) {
		config, err := Current(files)
		if err != nil {
			return nil, err
		}
		return &config.Certificates[0], nil
	}
	return &tls.Config{
		MinVersion:           tls.VersionTLS13,
		GetCertificate:       func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return certificate() },
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return certificate() },

		// VerifyConnection replaces the standard checks, because
		// RootCAs can't be reloaded.
		ClientAuth:         tls.RequireAnyClientCert,
		InsecureSkipVerify: true,
		VerifyConnection: func(state tls.ConnectionState) error {
			config, err := Current(files)
			if err != nil {
				return err
			}
			return verifyPeer(state.PeerCertificates, config.ClientCAs, hosts)
		},
	}, nil
}

func verifyPeer(chain []*x509.Certificate, roots *x509.CertPool, hosts []string) error {
	if err := VerifyChain(chain, roots, x509.ExtKeyUsageServerAuth); err != nil {
		return err
	}
	if !slices.ContainsFunc(hosts, func(host string) bool { return chain[0].VerifyHostname(host) == nil }) {
		return fmt.Errorf("the certificate of %q is for none of the cluster's hosts: %s",
			chain[0].Subject, strings.Join(hosts, ", "))
	}
	return nil
}

// VerifyChain verifies the certificates that the other end has sent.
func VerifyChain(chain []*x509.Certificate, roots *x509.CertPool, usage x509.ExtKeyUsage) error {
	if len(chain) == 0 || roots == nil {
		return errors.New("the certificate or its CA is missing")
	}
	opts := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{usage}}
	for _, c := range chain[1:] {
		opts.Intermediates.AddCert(c)
	}
	_, err := chain[0].Verify(opts)
	return err
}

// Current returns the configuration that a server would use for a handshake now.
func Current(config *tls.Config) (*tls.Config, error) {
	if config.GetConfigForClient == nil {
		return config, nil
	}
	return config.GetConfigForClient(&tls.ClientHelloInfo{})
}
