package k8s

import (
	"time"

	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/internal/wire/kubeclient"
)

// NewClientWithTimeout returns a client whose timeouts are all d.
func NewClientWithTimeout(config *rest.Config, opts Options, d time.Duration) (*Client, error) {
	return newClient(config, opts, kubeclient.Timeouts{PingAfter: d, PingTimeout: d, Response: d})
}

// StatusCode is statusCode.
func StatusCode(err error) int { return statusCode(err) }

// ClassifyWrite returns the class of an error that answers a creation.
func ClassifyWrite(err error) error { return classifyWrite(err, true, true) }
