package tlsfile

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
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
			m := s.file.Get()
			err := verifyPeer(state.PeerCertificates, m.pool, hosts)
			if err == nil {
				s.peers.Store(string(state.PeerCertificates[0].Raw), admission{state.PeerCertificates, time.Now()})
			}
			return err
		},
	}
}

// admission is the chain with which a peer has connected, and the time of that.
type admission struct {
	chain []*x509.Certificate
	at    time.Time
}

// HasDroppedAPeer reports whether the authority of a peer has left ClientCA since
// the last call. The peer may still be connected. A certificate that has merely
// expired does not count, so that a missed renewal takes no cluster down.
func (s *Server) HasDroppedAPeer() (has bool) {
	roots := s.file.Get().pool
	s.peers.Range(func(key, value any) bool {
		if a, _ := value.(admission); verifyChainAt(a.chain, roots, x509.ExtKeyUsageServerAuth, a.at) != nil {
			s.peers.Delete(key)
			has = true
		}
		return true
	})
	return has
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
	return verifyChainAt(chain, roots, usage, time.Now())
}

func verifyChainAt(chain []*x509.Certificate, roots *x509.CertPool, usage x509.ExtKeyUsage, at time.Time) error {
	if len(chain) == 0 || roots == nil {
		return errors.New("the certificate or its CA is missing")
	}

	opts := x509.VerifyOptions{
		CurrentTime:   at,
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
