package election

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"reflect"
	"regexp"
	"slices"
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
	if t.pause > 0 { // a dialer of its own would keep client-go from sharing connections
		ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(got httptrace.GotConnInfo) { t.track(got.Conn) }})
	}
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

// podStream matches the requests that act inside a pod. Over WebSockets they have the method GET.
var podStream = regexp.MustCompile(`/api/v1/namespaces/[^/]+/pods/[^/]+/(exec|attach|portforward)$`)

// isWrite leaves out the reviews by which a metrics server checks its clients.
func isWrite(r *http.Request) bool {
	if r.Method == http.MethodGet || r.Method == http.MethodHead {
		return podStream.MatchString(r.URL.Path)
	}
	return !strings.Contains(r.URL.Path, "/apis/authentication.k8s.io/") &&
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

// track has a connection that carries writes reset when the term is no longer held, or when its
// client gives up on it. After an ordinary close the kernel would go on sending the requests in its buffer.
func (t *Term) track(c net.Conn) {
	c = innermost(c)
	t.mu.Lock()
	defer t.mu.Unlock()
	if !slices.Contains(t.connections, c) {
		t.connections = slices.DeleteFunc(append(t.connections, c), func(c net.Conn) bool { return prepareReset(c) != nil })
	}
}

// prepareReset fails for a connection that is closed.
func prepareReset(c net.Conn) error {
	if tcp, ok := c.(*net.TCPConn); ok {
		return tcp.SetLinger(0)
	}
	return c.SetWriteDeadline(time.Time{})
}

// innermost unwraps TLS, and the wrapper by which client-go rotates credentials, whose type is not exported.
func innermost(c net.Conn) net.Conn {
	if secured, ok := c.(*tls.Conn); ok {
		return innermost(secured.NetConn())
	}
	if wrapper := reflect.Indirect(reflect.ValueOf(c)); wrapper.Kind() == reflect.Struct {
		if field := wrapper.FieldByName("Conn"); field.IsValid() && field.CanInterface() {
			if inner, ok := field.Interface().(net.Conn); ok {
				return innermost(inner)
			}
		}
	}
	return c
}
