//go:build servers

package clients_test

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// authority issues certificates.
type authority struct {
	t    *testing.T
	key  *ecdsa.PrivateKey
	cert *x509.Certificate
}

func newAuthority(t *testing.T) *authority {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	require.NoError(t, err)
	a := &authority{t: t, key: key}
	a.cert = &x509.Certificate{
		SerialNumber:          big.NewInt(1),
		Subject:               pkix.Name{CommonName: "test"},
		NotAfter:              time.Now().Add(time.Hour),
		IsCA:                  true,
		BasicConstraintsValid: true,
		KeyUsage:              x509.KeyUsageCertSign,
	}
	a.cert, err = x509.ParseCertificate(a.issue(a.cert, key.Public()))
	require.NoError(t, err)
	return a
}

func (a *authority) issue(cert *x509.Certificate, key crypto.PublicKey) []byte {
	a.t.Helper()
	der, err := x509.CreateCertificate(rand.Reader, cert, a.cert, key, a.key)
	require.NoError(a.t, err)
	return der
}

// issueLeaf issues a server and client certificate for 127.0.0.1.
func (a *authority) issueLeaf(key crypto.PublicKey) []byte {
	a.t.Helper()
	return a.issue(&x509.Certificate{
		SerialNumber: big.NewInt(2),
		NotAfter:     time.Now().Add(time.Hour),
		IPAddresses:  []net.IP{net.IPv4(127, 0, 0, 1)},
		ExtKeyUsage:  []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, key)
}

func writePEM(t *testing.T, path, kind string, der []byte) string {
	t.Helper()
	require.NoError(t, os.WriteFile(path,
		pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
	return path
}

// A proxy in front of journald requires a client certificate and a token. The
// client must read keys in each format that OpenSSL writes.
func TestBehindTLS(t *testing.T) {
	t.Parallel()
	j := program.Start(t, "--data", t.TempDir())
	upstream, err := url.Parse(j.URL())
	require.NoError(t, err)
	ca := newAuthority(t)
	forward := httputil.NewSingleHostReverseProxy(upstream)
	forward.FlushInterval = -1
	proxy := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "Bearer secret" {
			w.Header().Set("WWW-Authenticate", "Bearer")
			http.Error(w, "<h1>who are you?</h1>", http.StatusUnauthorized)
			return
		}
		forward.ServeHTTP(w, r)
	}))
	clients := x509.NewCertPool()
	clients.AddCert(ca.cert)
	proxy.TLS = &tls.Config{
		ClientAuth: tls.RequireAndVerifyClientCert,
		ClientCAs:  clients,
		MinVersion: tls.VersionTLS12,
		Certificates: []tls.Certificate{
			{Certificate: [][]byte{ca.issueLeaf(ca.key.Public())}, PrivateKey: ca.key},
		},
	}
	proxy.StartTLS()
	t.Cleanup(func() { proxy.CloseClientConnections(); proxy.Close() })

	ecKey, err := ecdsa.GenerateKey(elliptic.P384(), rand.Reader)
	require.NoError(t, err)
	rsaKey, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	sec1, err := x509.MarshalECPrivateKey(ecKey)
	require.NoError(t, err)
	pkcs8, err := x509.MarshalPKCS8PrivateKey(ecKey)
	require.NoError(t, err)
	for _, c := range []struct {
		name, kind string
		der        []byte
		public     crypto.PublicKey
	}{
		{"sec1", "EC PRIVATE KEY", sec1, ecKey.Public()},
		{"pkcs8", "PRIVATE KEY", pkcs8, ecKey.Public()},
		{"pkcs1", "RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(rsaKey), rsaKey.Public()},
	} {
		t.Run(c.name, func(t *testing.T) {
			dir := t.TempDir()
			writePEM(t, filepath.Join(dir, "key.pem"), c.kind, c.der)
			cert := writePEM(t, filepath.Join(dir, "cert.pem"), "CERTIFICATE",
				ca.issueLeaf(c.public))
			authorities := writePEM(t, filepath.Join(dir, "ca.pem"), "CERTIFICATE", ca.cert.Raw)
			token := filepath.Join(dir, "token")
			require.NoError(t, os.WriteFile(token, []byte("old"), 0o600))
			h := start(t, proxy.URL, c.name,
				"components=rest", "ca="+authorities, "cert="+cert, "token="+token)
			h.call("confirmed", "rest", c.name, "http://"+c.name)
			require.Contains(t, h.await("warn"), "HTTP 401")
			require.NoError(t, os.WriteFile(token, []byte("secret\n"), 0o600)) // it was rotated
			awaitLeader(t, j.URL(), "rest", confirmedAt("http://"+c.name))
			h.await("info")
			h.requireNoLogs()
		})
	}
}
