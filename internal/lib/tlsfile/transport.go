package tlsfile

import (
	"crypto/tls"
	"errors"
	"net/http"
	"sync"
)

// Transport is an HTTP transport that outlives the files of [Files.Load]. If a
// request is refused in a way that other files could cure, and the files have
// changed, it sends the request once more on a new connection.
//
// Connections that work are kept, since the server may not trust the issuer of a
// new certificate yet.
type Transport struct {
	mu     sync.Mutex
	config *tls.Config // from which inner was made; may be nil
	inner  *http.Transport
}

// NewTransport returns a transport with the settings of base and with config,
// which may be nil.
func NewTransport(base *http.Transport, config *tls.Config) *Transport {
	t := &Transport{inner: base}
	t.use(config)
	return t
}

func (t *Transport) use(config *tls.Config) {
	t.config, t.inner = config, t.inner.Clone()
	t.inner.TLSClientConfig = config.Clone() // package http adds its protocols
}

// RoundTrip implements [http.RoundTripper].
func (t *Transport) RoundTrip(request *http.Request) (*http.Response, error) {
	used := t.transport()
	response, err := used.RoundTrip(request)
	if !isRefusal(response, err) {
		return response, err
	}

	newer := t.renew()
	hasBody := request.Body != nil && request.Body != http.NoBody
	if newer == used || (hasBody && request.GetBody == nil) {
		return response, err
	}
	if response != nil {
		_ = response.Body.Close() // the second answer takes its place
	}
	used.CloseIdleConnections()

	again := request.Clone(request.Context())
	if hasBody {
		if again.Body, err = request.GetBody(); err != nil {
			return nil, err
		}
	}
	return newer.RoundTrip(again)
}

// isRefusal reports whether one side did not accept the other. The request has
// then had no effect. journald answers 408 on a connection with an outdated
// certificate, and its earlier releases 401.
func isRefusal(response *http.Response, err error) bool {
	if err != nil {
		_, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err)
		return isUntrusted
	}
	return response.StatusCode == http.StatusUnauthorized || response.StatusCode == http.StatusRequestTimeout
}

// renew returns the transport for the present files.
func (t *Transport) renew() *http.Transport {
	t.mu.Lock()
	defer t.mu.Unlock()
	if config, err := Current(t.config); err == nil && config != t.config {
		t.use(config)
	}
	return t.inner
}

func (t *Transport) transport() *http.Transport {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.inner
}

// CloseIdleConnections closes the connections that carry no request.
func (t *Transport) CloseIdleConnections() { t.transport().CloseIdleConnections() }
