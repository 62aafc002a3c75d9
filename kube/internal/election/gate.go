package election

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"k8s.io/client-go/rest"
)

var errOverdue = errors.New("the Lease ran out during the request")

// Gate returns a configuration whose clients send a leader's writes only while
// its term is held. They wait during a pause, and fail after a loss. A standby's
// writes pass, since it may serve webhooks.
func (t *Term) Gate(config *rest.Config) *rest.Config {
	config = rest.CopyConfig(config)
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return &gate{t, next} })
	if t.pause == 0 {
		return config
	}

	dial := config.Dial
	if dial == nil {
		dial = (&net.Dialer{Timeout: 30 * time.Second, KeepAlive: 30 * time.Second}).DialContext // as in client-go
	}
	config.Dial = func(ctx context.Context, network, address string) (net.Conn, error) {
		c, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return t.track(c), nil
	}
	return config
}

type gate struct {
	term *Term
	next http.RoundTripper
}

// WrappedRoundTripper lets client-go find the transport.
func (g *gate) WrappedRoundTripper() http.RoundTripper { return g.next }

func (g *gate) RoundTrip(r *http.Request) (*http.Response, error) {
	if !isWrite(r) {
		return g.next.RoundTrip(r)
	}

	// A write that has passed may still wait for a connection, so it is canceled too.
	ctx, cancel := context.WithCancelCause(r.Context())
	t, abort := g.term, func() { cancel(errOverdue) }
	defer t.forget(&abort)
	err := t.await(ctx, func() bool {
		isOpen := t.until.IsZero() || time.Now().Before(t.until)
		if isOpen {
			t.aborts[&abort] = true
		}
		return isOpen
	})

	var response *http.Response
	if err == nil {
		response, err = g.next.RoundTrip(r.WithContext(ctx))
	} else if r.Body != nil {
		r.Body.Close()
	}
	if err != nil {
		cancel(nil)
		return nil, err
	}
	if response.StatusCode != http.StatusSwitchingProtocols { // that body is a connection
		response.Body = &body{response.Body, cancel}
	}
	return response, nil
}

// isWrite leaves out the reviews by which a metrics server checks its clients.
func isWrite(r *http.Request) bool {
	return r.Method != http.MethodGet && r.Method != http.MethodHead &&
		!strings.Contains(r.URL.Path, "/apis/authentication.k8s.io/") &&
		!strings.Contains(r.URL.Path, "/apis/authorization.k8s.io/")
}

type body struct {
	io.ReadCloser
	cancel context.CancelCauseFunc
}

func (b *body) Close() error {
	defer b.cancel(nil)
	return b.ReadCloser.Close()
}

// track resets a connection when the term is no longer held. After an ordinary
// close the kernel would go on sending the requests in its buffer.
func (t *Term) track(c net.Conn) net.Conn {
	reset := func() { // both calls fail only if it is closed already
		if tcp, ok := c.(*net.TCPConn); ok {
			_ = tcp.SetLinger(0)
		}
		_ = c.Close()
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.aborts[&reset] = true
	return &connection{c, t, &reset}
}

type connection struct {
	net.Conn
	term  *Term
	reset *func()
}

// Close resets too, since the client may give up on a connection before the term does.
func (c *connection) Close() error {
	c.term.forget(c.reset)
	(*c.reset)()
	return nil
}
