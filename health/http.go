package health

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/leadership-journal/journald/internal/lib/eventtext"
	"github.com/leadership-journal/journald/internal/lib/httpprobe"
	"github.com/leadership-journal/journald/internal/lib/redact"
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

	// Headers are sent with each request, such as Authorization.
	Headers map[string]string

	// OmitBody leaves the response body out of the probe's error. By
	// default the error has the first line of the body. The error is stored
	// in the journal.
	OmitBody bool
}

// Probe returns a probe of the server. It returns an error if the settings are
// invalid.
func (h HTTP) Probe() (Probe, error) {
	client, err := httpprobe.New(h.CA, h.Headers)
	if err := errors.Join(err, h.validate()); err != nil {
		return nil, err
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

// check sends a request, and compares the response with the settings.
func (h HTTP) check(ctx context.Context, client *httpprobe.Client) error {
	switch response, err := client.Ask(ctx, h.Method, h.URL); {
	case err != nil:
		return err
	case response.Has(h.Status):
		return errorUnless(strings.Contains(response.Body, h.Contains), "the answer of %s does not contain %q", response.Host, h.Contains)
	case h.OmitBody:
		return fmt.Errorf("%s answers %s", response.Host, response.Status)
	default:
		return fmt.Errorf("%s answers %s: %s", response.Host, response.Status, firstLine(withoutPath(response.Body, h.URL)))
	}
}

// withoutPath hides the path and the query of a URL in a text, since they may be secrets, and error pages often quote them.
func withoutPath(text, address string) string {
	if u, err := url.Parse(address); err == nil && len(u.RequestURI()) > len("/") {
		text = strings.ReplaceAll(text, u.RequestURI(), "/***")
		if len(u.Path) > len("/") {
			text = strings.ReplaceAll(text, u.Path, "/***")
		}
	}
	return text
}

// firstLine returns the start of a response body in a form that can be stored
// in the journal: short, valid UTF-8, and with recognized secrets removed.
func firstLine(text string) string {
	const maxLength = 200
	line, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	return eventtext.Shorten(redact.Secrets(strings.ToValidUTF8(line, "?")), maxLength)
}
