package backends

import (
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"reflect"
	"strings"
	"sync"
	"time"

	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/config"
	"github.com/leadership-journal/journald/internal/lib/reread"
	"github.com/leadership-journal/journald/internal/wire/kubeclient"
)

// renewingTransport reads the kubeconfig again when one side does not accept the
// other, and sends later requests with its credentials. client-go follows the
// files that a kubeconfig names, but not what stands in it.
//
// It never follows to another server, since `kubectl config use-context` would
// then move the targets.
type renewingTransport struct {
	settings config.Kubernetes
	first    http.RoundTripper

	mu      sync.Mutex
	cluster *rest.Config      // with the credentials in use
	renewed http.RoundTripper // nil while those are the first ones
	readAt  time.Time
}

// RoundTrip implements [http.RoundTripper].
func (t *renewingTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.send(request)
	if _, isUntrusted := errors.AsType[*tls.CertificateVerificationError](err); isUntrusted {
		return nil, errors.Join(err, t.renew())
	}
	if err == nil && (response.StatusCode == http.StatusUnauthorized || response.StatusCode == http.StatusForbidden) {
		// The refusal is the better error, and the next one reads the file again.
		_ = t.renew()
	}
	return response, err
}

func (t *renewingTransport) send(request *http.Request) (*http.Response, error) {
	t.mu.Lock()
	renewed := t.renewed
	t.mu.Unlock()
	if renewed == nil {
		return t.first.RoundTrip(request)
	}

	// client-go has added the first identity, and replaces no header.
	request = request.Clone(request.Context())
	maps.DeleteFunc(request.Header, func(name string, _ []string) bool {
		return name == "Authorization" || strings.HasPrefix(name, "Impersonate-")
	})
	return renewed.RoundTrip(request)
}

func (t *renewingTransport) renew() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if time.Since(t.readAt) < reread.Interval {
		return nil
	}
	t.readAt = time.Now()

	next, err := loadKubernetesConfig(t.settings)
	if err != nil || next.Host != t.cluster.Host || reflect.DeepEqual(credentialsOf(next), credentialsOf(t.cluster)) {
		return err
	}
	renewed, err := rest.TransportFor(kubeclient.DefaultTimeouts().Configure(next))
	if err != nil {
		return fmt.Errorf("use the new credentials for Kubernetes: %w", err)
	}
	t.cluster, t.renewed = next, renewed
	return nil
}

func credentialsOf(c *rest.Config) []any {
	token := c.BearerToken
	if c.BearerTokenFile != "" {
		token = c.BearerTokenFile
	}
	return []any{token, c.Username, c.Password, c.TLSClientConfig, c.Impersonate, c.ExecProvider}
}

// WrappedRoundTripper lets client-go reach the connections.
func (t *renewingTransport) WrappedRoundTripper() http.RoundTripper { return t.first }
