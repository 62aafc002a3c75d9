package setup

import (
	"crypto/tls"
	"fmt"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
)

// newProbe returns the probe of a pod that listens on its loopback, whose image has no other HTTP client.
func newProbe() *cobra.Command {
	return &cobra.Command{
		Use:     "probe URL",
		Short:   "Fail unless a health probe answers with 200",
		Example: "  journald probe http://127.0.0.1:8086/readyz",
		Hidden:  true,
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			request, err := http.NewRequestWithContext(c.Context(), http.MethodGet, args[0], nil)
			if err != nil {
				return cli.UsageError(err)
			}
			response, err := (&http.Client{Transport: probeTransport()}).Do(request)
			if err != nil {
				return cli.UnreachableError(err)
			}
			defer response.Body.Close()
			if response.StatusCode != http.StatusOK {
				return cli.NegativeAnswer(fmt.Errorf("%s answers %s", request.URL.Redacted(), response.Status))
			}
			return nil
		},
	}
}

// probeTransport accepts any certificate, as a kubelet does. Its requests have no credentials.
func probeTransport() *http.Transport {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.TLSClientConfig = &tls.Config{InsecureSkipVerify: true} //nolint:gosec // see above
	transport.Proxy, transport.DisableKeepAlives = nil, true
	return transport
}
