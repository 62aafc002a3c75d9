package tlsfile

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// PeerConfig returns a mutual TLS configuration for the connections between the
// members of a cluster. It serves both to dial and to accept.
//
// A certificate from ClientCA does not prove membership, because the same CA
// may sign the certificates of ordinary clients. So a peer must present a
// server certificate that is valid for one of hosts, even if it is the one that
// dials.
func (s *Server) PeerConfig(hosts []string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
			return s.Certificate(), nil
		},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return s.Certificate(), nil
		},

		// VerifyConnection replaces the standard checks, because
		// RootCAs can't be reloaded.
		ClientAuth:         tls.RequireAnyClientCert,
		InsecureSkipVerify: true,
		VerifyConnection: func(state tls.ConnectionState) error {
			return verifyPeer(state.PeerCertificates, s.file.Get().pool, hosts)
		},
	}
}

func verifyPeer(chain []*x509.Certificate, roots *x509.CertPool, hosts []string) error {
	if err := verifyChain(chain, roots, x509.ExtKeyUsageServerAuth); err != nil {
		return err
	}

	isValidFor := func(host string) bool { return chain[0].VerifyHostname(host) == nil }
	if !slices.ContainsFunc(hosts, isValidFor) {
		return fmt.Errorf("the certificate of %q is for none of the cluster's hosts: %s",
			chain[0].Subject, strings.Join(hosts, ", "))
	}
	return nil
}

// verifyChain checks that chain, which has the leaf first, leads to one of
// roots and permits usage. It does not check the host name. Nil roots are an
// error; they do not stand for the system's CAs.
func verifyChain(chain []*x509.Certificate, roots *x509.CertPool, usage x509.ExtKeyUsage) error {
	if len(chain) == 0 || roots == nil {
		return errors.New("the certificate or its CA is missing")
	}

	opts := x509.VerifyOptions{
		Roots:         roots,
		Intermediates: x509.NewCertPool(),
		KeyUsages:     []x509.ExtKeyUsage{usage},
	}
	for _, c := range chain[1:] {
		opts.Intermediates.AddCert(c)
	}
	_, err := chain[0].Verify(opts)
	return err
}
