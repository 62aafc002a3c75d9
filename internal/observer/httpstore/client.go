// Package httpstore sends requests to stores with an HTTP API and several
// servers.
package httpstore

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/internal/lib/tlsfile"
)

// Timeout is the usual limit for the time until a response.
const Timeout = 5 * time.Second

// maxErrorLength limits the bytes that are read from an error response.
const maxErrorLength = 4096

// Client fails over between the servers of a cluster, such as etcd or Consul.
// It stays with one server until a request gets no response or a 5xx status,
// and then moves on to the next. Repeating the failed request is up to the
// caller. A Client is safe for concurrent use.
type Client struct {
	store   string // name, for errors
	servers []*url.URL
	user    *url.Userinfo
	http    *http.Client
	timeout time.Duration

	mu      sync.Mutex
	current int // index into servers; guarded by mu
}

// New returns a client for the servers, which are URLs. The TLS configuration
// may be nil.
func New(store string, servers []string, config *tls.Config, timeout time.Duration) (*Client, error) {
	c := &Client{store: store, http: &http.Client{Transport: newTransport(config, timeout)}, timeout: timeout}
	for _, text := range servers {
		u, err := url.Parse(text)
		if err != nil || (u.Scheme != "http" && u.Scheme != "https") || u.Host == "" {
			return nil, fmt.Errorf("server %q of %s: not a URL such as https://10.0.0.1:443",
				redact.Servers(text), store)
		}
		if u.User != nil {
			c.user = u.User
			u.User = nil
		}
		c.servers = append(c.servers, u)
	}
	if len(c.servers) == 0 {
		return nil, fmt.Errorf("no server of %s is configured", store)
	}
	return c, nil
}

func newTransport(config *tls.Config, timeout time.Duration) http.RoundTripper {
	t := &http.Transport{
		Proxy:                 http.ProxyFromEnvironment,
		ResponseHeaderTimeout: timeout,
		IdleConnTimeout:       time.Minute,
	}

	// Use only HTTP/1, where a request that times out closes its connection.
	// HTTP/2 would send the next request over the same hung connection.
	t.Protocols = &http.Protocols{}
	t.Protocols.SetHTTP1(true)
	return tlsfile.NewTransport(t, config)
}

// User returns the user and the password in the URLs, or nil.
func (c *Client) User() *url.Userinfo { return c.user }

// UseServerOf moves to the server that another client of the same servers uses.
func (c *Client) UseServerOf(other *Client) {
	other.mu.Lock()
	server := other.current
	other.mu.Unlock()

	c.mu.Lock()
	defer c.mu.Unlock()
	c.current = server
}

// WithTimeout limits a whole request, including its body, to the timeout. It is
// not meant for streams.
func (c *Client) WithTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, c.timeout,
		fmt.Errorf("%s did not respond within %s", c.store, c.timeout))
}

// Do sends a request to the current server. The path may include a query.
func (c *Client) Do(
	ctx context.Context, method, path string, header http.Header, body io.Reader,
) (*http.Response, error) {
	c.mu.Lock()
	server := c.current
	c.mu.Unlock()

	path, query, _ := strings.Cut(path, "?")
	u := c.servers[server].JoinPath(path)
	u.RawQuery = query
	request, err := http.NewRequestWithContext(ctx, method, u.String(), body)
	if err != nil {
		return nil, redact.Request(err)
	}
	request.Header = header

	response, err := c.http.Do(request)
	if err != nil || response.StatusCode >= http.StatusInternalServerError {
		c.mu.Lock()
		c.current = (server + 1) % len(c.servers)
		c.mu.Unlock()
	}
	if err != nil {
		return nil, redact.Request(errors.Join(err, context.Cause(ctx)))
	}
	return response, nil
}

// ResponseError is a response with an error status.
type ResponseError struct{ Status, Text string }

func (e *ResponseError) Error() string { return e.Status + ": " + e.Text }

// Refusal implements the interface of package keys.
func (e *ResponseError) Refusal() string { return e.Error() }

// ErrorText returns the status and the beginning of the body of a response that
// has an error. It closes the body.
func ErrorText(response *http.Response) (status, text string) {
	defer func() { _ = response.Body.Close() }()
	body, _ := io.ReadAll(io.LimitReader(response.Body, maxErrorLength)) // the status tells enough
	return response.Status, strings.TrimSpace(string(body))
}
