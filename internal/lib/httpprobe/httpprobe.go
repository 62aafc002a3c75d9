// Package httpprobe asks a web server for its state, for health checks and for the agent's question who leads.
package httpprobe

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/leadership-journal/journald/internal/lib/network"
	"github.com/leadership-journal/journald/internal/lib/utf8text"
)

// maxBody is the number of bytes of a response body that are read.
const maxBody = 64 << 10

// Client opens a new connection for each request. It uses no proxy, and follows no redirect.
type Client struct {
	http   http.Client
	header http.Header
}

// Response is the answer of a server.
type Response struct {
	Host   string
	Code   int
	Status string // the code with its text
	Body   string // its beginning
	IsCut  bool   // there may be more

	// Detour is the scheme and host to which a redirect leads, if that is the same server by another way,
	// such as HTTPS or a page to sign in. It is empty for a redirect to another server.
	Detour string
}

// New returns a client that trusts the CAs in a PEM file or, if caFile is empty, those of the system.
// It sends the headers with each request.
func New(caFile string, headers map[string]string) (*Client, error) {
	header := http.Header{}
	for name, value := range headers {
		header.Set(name, strings.TrimSpace(value))
	}
	t := &http.Transport{DisableKeepAlives: true, DialContext: network.Via(new(net.Dialer)).DialContext}
	if caFile != "" {
		text, err := utf8text.ReadFile(caFile)
		if err != nil {
			return nil, fmt.Errorf("read the CA: %w", err)
		}
		roots := x509.NewCertPool()
		if !roots.AppendCertsFromPEM(text) {
			return nil, fmt.Errorf("%s has no certificate in a PEM block", caFile)
		}
		t.TLSClientConfig = &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	}
	return &Client{header: header, http: http.Client{
		Transport:     t,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}}, nil
}

// Ask sends a request, by default a GET. Its errors name only the host, since the rest of a URL may be a secret.
func (c *Client) Ask(ctx context.Context, method, address string) (*Response, error) {
	request, err := http.NewRequestWithContext(ctx, cmp.Or(method, http.MethodGet), address, http.NoBody)
	if err != nil {
		return nil, err
	}
	request.Header, request.Host = c.header.Clone(), cmp.Or(c.header.Get("Host"), request.Host)
	response, err := c.http.Do(request)
	if failed, ok := errors.AsType[*url.Error](err); ok {
		err = failed.Err
	}
	if err != nil {
		return nil, fmt.Errorf("ask %s: %w", request.URL.Host, err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxBody))
	if err != nil {
		return nil, fmt.Errorf("read the answer of %s: %w", request.URL.Host, err)
	}
	return &Response{request.URL.Host, response.StatusCode, response.Status, string(body), len(body) == maxBody, detour(response)}, nil
}

func detour(response *http.Response) string {
	to, err := response.Location()
	if response.StatusCode/100 != 3 || err != nil {
		return ""
	}
	from := response.Request.URL
	for _, asked := range []*url.URL{from, {Host: response.Request.Host}} {
		if to.Hostname() == asked.Hostname() && (to.Scheme != from.Scheme || to.Port() == asked.Port()) {
			return to.Scheme + "://" + to.Host
		}
	}
	return ""
}

// Has reports whether the response has this status or, if that is 0, any of 2xx.
func (r *Response) Has(status int) bool { return r.Code == status || (status == 0 && r.Code/100 == 2) }
