package health

import (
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

	"github.com/leadership-journal/journald/internal/lib/eventtext"
	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/internal/lib/utf8text"

	"github.com/leadership-journal/journald/internal/lib/network"
)

// HTTP checks the response of a web server. It opens a new connection for each
// request, so that it also detects a server that accepts no more connections.
// It uses no proxy. It doesn't follow redirects, and compares their status with
// the expected one.
type HTTP struct {
	URL      string // http:// or https://
	Method   string // GET (the default) or HEAD
	Status   int    // expected status, 100 to 599; by default any 2xx passes
	Contains string // text that the first 64 KiB of the body must contain
	CA       string // PEM file with trusted CAs, read once; defaults to the system's

	// OmitBody leaves the response body out of the probe's error. By
	// default the error has the first line of the body. The error is stored
	// in the journal.
	OmitBody bool
}

// maxBody is the number of bytes of a response body that are read.
const maxBody = 64 << 10

// Probe returns a probe of the server. It returns an error if the settings are
// invalid.
func (h HTTP) Probe() (Probe, error) {
	transport, err := h.newTransport()
	if err := errors.Join(err, h.validate()); err != nil {
		return nil, err
	}

	client := &http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	return func(ctx context.Context) error { return h.check(ctx, client) }, nil
}

func (h HTTP) validate() error {
	u, err := url.Parse(h.URL)
	isURL := err == nil && u.Host != "" && (u.Scheme == "http" || u.Scheme == "https")
	validMethod := h.Method == "" || h.Method == http.MethodGet || h.Method == http.MethodHead
	validStatus := h.Status == 0 || (100 <= h.Status && h.Status < 600)

	return errors.Join(
		errorUnless(isURL,
			"%q is not a URL such as http://127.0.0.1:8080/health", redact.Secrets(redact.Servers(h.URL))),
		errorUnless(h.CA == "" || !isURL || u.Scheme == "https", "a CA is for https:// only"),
		errorUnless(validMethod, "method %q is neither GET nor HEAD", h.Method),
		errorUnless(validStatus, "status %d is not between 100 and 599", h.Status),
		errorUnless(h.Contains == "" || h.Method != http.MethodHead,
			"an answer to HEAD has no body that could contain anything"),
	)
}

func (h HTTP) newTransport() (*http.Transport, error) {
	t := &http.Transport{DisableKeepAlives: true, DialContext: network.Via(new(net.Dialer)).DialContext}
	if h.CA == "" {
		return t, nil
	}

	text, err := utf8text.ReadFile(h.CA)
	if err != nil {
		return nil, fmt.Errorf("read the CA: %w", err)
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s has no certificate in a PEM block", h.CA)
	}
	t.TLSClientConfig = &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	return t, nil
}

// check sends a request, and compares the response with the settings.
func (h HTTP) check(ctx context.Context, client *http.Client) error {
	redactedURL := redact.Secrets(h.URL)
	method := h.Method
	if method == "" {
		method = http.MethodGet
	}
	request, err := http.NewRequestWithContext(ctx, method, h.URL, http.NoBody)
	if err != nil {
		return err
	}

	response, err := client.Do(request)
	if err != nil {
		return redact.Request(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxBody))
	if err != nil {
		return fmt.Errorf("read the answer of %s: %w", redactedURL, err)
	}

	if !h.hasExpectedStatus(response.StatusCode) {
		if h.OmitBody {
			return fmt.Errorf("%s answers %s", redactedURL, response.Status)
		}
		return fmt.Errorf("%s answers %s: %s", redactedURL, response.Status, firstLine(string(body)))
	}
	return errorUnless(strings.Contains(string(body), h.Contains),
		"the answer of %s does not contain %q", redactedURL, h.Contains)
}

func (h HTTP) hasExpectedStatus(status int) bool {
	if h.Status == 0 {
		return 200 <= status && status < 300
	}
	return status == h.Status
}

// firstLine returns the start of a response body in a form that can be stored
// in the journal: short, valid UTF-8, and with recognized secrets removed.
func firstLine(text string) string {
	const maxLength = 200
	line, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	return eventtext.Shorten(redact.Secrets(strings.ToValidUTF8(line, "?")), maxLength)
}
