package etcd

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"

	"github.com/leadership-journal/journald/internal/observer/httpstore"
)

// Options configure a [Store].
type Options struct {
	// Servers are the URLs of the servers. They may contain the user and the
	// password.
	Servers []string

	Credentials func() string // returns the present user:password; nil without authentication

	TLS *tls.Config // if nil, the system's CAs are trusted
}

// client calls etcd's gRPC methods through the JSON gateway, where each method
// is a POST to /v3/<method>.
//
// If a user is configured, the client exchanges the password for a token on
// first use, and again after a failure. It is safe for
// concurrent use.
type client struct {
	*httpstore.Client
	credentials func() string

	mu    sync.Mutex // guards token, and is held while a new one is requested
	token string     // empty until the client has authenticated
}

func newClient(opts Options) (*client, error) {
	servers, err := httpstore.New("etcd", opts.Servers, opts.TLS, httpstore.Timeout)
	if err != nil {
		return nil, err
	}
	c := &client{Client: servers, credentials: opts.Credentials}
	if user := servers.User(); user != nil && c.credentials == nil {
		password, _ := user.Password()
		c.credentials = func() string { return user.Username() + ":" + password }
	}
	return c, nil
}

// Error codes of gRPC.
const (
	codePermissionDenied = 7
	codeOutOfRange       = 11 // the revision was compacted, or is in the future
	codeUnauthenticated  = 16
)

// statusError is a gRPC status, as the gateway encodes it.
type statusError struct {
	Code    int    `json:"code"`
	Message string `json:"message"`
}

func (e *statusError) Error() string { return e.Message }

// Refusal implements [keys.Refusal].
func (e *statusError) Refusal() string { return e.Message }

// needsNewToken reports whether etcd does not know a token any more. A JWT is also
// outdated by any change of users or roles.
func needsNewToken(err error) bool {
	return hasCode(err, codeUnauthenticated) || (err != nil && strings.Contains(err.Error(), "revision of auth store is old"))
}

func hasCode(err error, code int) bool {
	r, ok := errors.AsType[*statusError](err)
	return ok && r.Code == code
}

// call sends a request and decodes the response.
func (c *client) call(ctx context.Context, method string, request, response any) error {
	ctx, cancel := c.WithTimeout(ctx)
	defer cancel()
	body, err := c.open(ctx, method, request)
	if err != nil {
		return err
	}
	return decode(ctx, body, response)
}

// decode reads a JSON response and closes the body.
func decode(ctx context.Context, body io.ReadCloser, response any) error {
	defer func() { _ = body.Close() }()
	if err := json.NewDecoder(body).Decode(response); err != nil {
		return fmt.Errorf("read the response: %w", errors.Join(err, context.Cause(ctx)))
	}
	return nil
}

// open sends a request and returns the response, which may be a stream. If the
// server does not know the token any more, the client authenticates again.
func (c *client) open(ctx context.Context, method string, request any) (io.ReadCloser, error) {
	token, err := c.authenticate(ctx, "")
	if err != nil {
		return nil, err
	}

	body, err := c.send(ctx, method, token, request)
	if needsNewToken(err) {
		if token, err = c.authenticate(ctx, token); err != nil {
			return nil, err
		}
		body, err = c.send(ctx, method, token, request)
	}
	if err != nil && !hasCode(err, codeOutOfRange) && !hasCode(err, codePermissionDenied) {
		c.dropToken()
	}
	return body, err
}

// dropToken is for a failure that the token may have caused. A restored etcd does
// not refuse an old one, but waits until its log has reached the index in it.
func (c *client) dropToken() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.token = ""
}

// authenticate returns the cached token, or requests a new one if there is none
// or etcd has just refused it. Concurrent callers with the same refused token
// thus cause only one request. Without a user, the token is empty.
func (c *client) authenticate(ctx context.Context, refused string) (token string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.credentials == nil || (c.token != refused && c.token != "") {
		return c.token, nil
	}

	name, password, _ := strings.Cut(c.credentials(), ":")
	body, err := c.send(ctx, "auth/authenticate", "", map[string]string{"name": name, "password": password})
	var response struct{ Token string }
	if err == nil {
		err = decode(ctx, body, &response)
	}
	// Clients get their passwords before authentication is enabled. Each request asks again, so none misses that moment.
	if err != nil && !strings.Contains(err.Error(), "authentication is not enabled") {
		return "", fmt.Errorf("authenticate: %w", err)
	}
	c.token = response.Token
	return c.token, nil
}

// send sends one request. The caller must close the returned body. If etcd
// answers with a gRPC status, the error is a *statusError.
func (c *client) send(ctx context.Context, method, token string, request any) (io.ReadCloser, error) {
	text, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	header := http.Header{}
	if token != "" {
		header.Set("Authorization", token)
	}

	response, err := c.Do(ctx, http.MethodPost, "v3/"+method, header, bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	if response.StatusCode == http.StatusOK {
		return response.Body, nil
	}

	status, body := httpstore.ErrorText(response)
	r := &statusError{}
	if json.Unmarshal([]byte(body), r) != nil || r.Message == "" {
		if response.StatusCode == http.StatusNotFound {
			body += "; set enable-grpc-gateway, which is off in a --config-file unless it is named"
		}
		return nil, &httpstore.ResponseError{Status: status, Text: body}
	}
	return nil, r
}
