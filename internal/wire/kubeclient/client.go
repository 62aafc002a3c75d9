// Package kubeclient makes the clients for Kubernetes API servers. They notice
// a dead connection within seconds.
package kubeclient

import (
	"fmt"
	"net"
	"net/http"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/runtime/serializer"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/transport"
)

// Timeouts limit the time until a dead connection is detected. Without them,
// TCP would take 15 minutes, and client-go 45 s. The pings need HTTP/2, which
// API servers support.
type Timeouts struct {
	// PingAfter is how long a connection may be silent before it is pinged.
	PingAfter time.Duration
	// PingTimeout is how long to wait for the reply to a ping. After that,
	// all requests on the connection fail.
	PingTimeout time.Duration
	// Response limits a list request, and the wait for a watch to start.
	Response time.Duration
}

// DefaultTimeouts returns the timeouts outside of tests.
func DefaultTimeouts() Timeouts {
	return Timeouts{
		PingAfter:   10 * time.Second,
		PingTimeout: 5 * time.Second,
		Response:    10 * time.Second,
	}
}

const dialTimeout = 10 * time.Second

// Configure returns a copy of config that pings idle connections, uses JSON,
// and has neither a rate limit nor an overall timeout. If config has a custom
// Transport, that is left as it is, without pings.
func (t Timeouts) Configure(config *rest.Config) *rest.Config {
	config = rest.CopyConfig(config)
	config.Timeout = 0 // a timeout would also end healthy watches
	config.QPS = -1    // disables client-go's default rate limit
	config.RateLimiter = nil
	config.WarningHandler = rest.NoWarnings{}
	config.WarningHandlerWithContext = nil
	config.ContentType = runtime.ContentTypeJSON
	config.AcceptContentTypes = runtime.ContentTypeJSON

	if config.Transport != nil {
		return config
	}
	if config.Dial == nil {
		// client-go uses the same transport for equal configurations. A
		// separate dialer prevents this, so other clients in this
		// process don't get these settings.
		config.Dial = (&net.Dialer{Timeout: dialTimeout}).DialContext
	}
	config.WrapTransport = transport.Wrappers(t.enablePings, config.WrapTransport)
	return config
}

// enablePings configures the http.Transport inside the wrappers of client-go.
func (t Timeouts) enablePings(wrapped http.RoundTripper) http.RoundTripper {
	for inner := wrapped; ; {
		switch r := inner.(type) {
		case *http.Transport:
			r.HTTP2 = &http.HTTP2Config{SendPingTimeout: t.PingAfter, PingTimeout: t.PingTimeout}
			return wrapped
		case utilnet.RoundTripperWrapper:
			inner = r.WrappedRoundTripper()
		default:
			return wrapped
		}
	}
}

// New returns a client for each API group, in the same order. They share their
// connections.
func New(config *rest.Config, groups ...schema.GroupVersion) ([]*rest.RESTClient, error) {
	httpClient, err := rest.HTTPClientFor(config)
	if err != nil {
		return nil, fmt.Errorf("prepare connections to %s: %w", config.Host, err)
	}

	clients := make([]*rest.RESTClient, len(groups))
	for i, version := range groups {
		group := rest.CopyConfig(config)
		group.GroupVersion = &version
		group.APIPath = "/apis"
		if version.Group == "" {
			group.APIPath = "/api"
		}

		scheme := runtime.NewScheme()
		metav1.AddToGroupVersion(scheme, version)
		group.NegotiatedSerializer = serializer.NewCodecFactory(scheme).WithoutConversion()
		if clients[i], err = rest.RESTClientForConfigAndClient(group, httpClient); err != nil {
			return nil, fmt.Errorf("prepare a client of %s: %w", config.Host, err)
		}
	}
	return clients, nil
}
