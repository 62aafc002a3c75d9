package testenv

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// Authority is a certificate authority with its files in a test's directory.
type Authority struct {
	File string // path of its certificate

	tb          testing.TB
	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
}

// NewAuthority returns an authority with a new key.
func NewAuthority(tb testing.TB) *Authority {
	a := &Authority{tb: tb}
	a.File, _ = a.Issue("authority", func(c *x509.Certificate) { c.IsCA, c.BasicConstraintsValid = true, true })
	return a
}

// ForLoopback makes a certificate valid for a server at 127.0.0.1.
func ForLoopback(c *x509.Certificate) { c.IPAddresses = []net.IP{net.IPv4(127, 0, 0, 1)} }

// Issue returns the paths of a new certificate and its key.
func (a *Authority) Issue(name string, changes ...func(*x509.Certificate)) (certificate, key string) {
	a.tb.Helper()
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(a.tb, err)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotAfter: time.Now().Add(24 * time.Hour)}
	for _, change := range changes {
		change(template)
	}
	if a.key == nil {
		a.certificate, a.key = template, private
	}
	der, err := x509.CreateCertificate(rand.Reader, template, a.certificate, private.Public(), a.key)
	require.NoError(a.tb, err)
	pkcs8, err := x509.MarshalPKCS8PrivateKey(private)
	require.NoError(a.tb, err)
	return a.write("CERTIFICATE", der), a.write("PRIVATE KEY", pkcs8)
}

func (a *Authority) write(kind string, der []byte) (path string) {
	path = filepath.Join(a.tb.TempDir(), "file.pem")
	require.NoError(a.tb, os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
	return path
}
