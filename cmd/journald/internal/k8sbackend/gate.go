package k8sbackend

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"

	"github.com/leadership-journal/journald/internal/scenario"
)

// injectWriteFaults wraps the transport of a Kubernetes client for fault
// injection. Reads pass through. Each write goes to [scenario.Gate], where the
// running test scenario decides whether it is sent at once, late or never, and
// whether its response is lost. Since faults appear at the HTTP level, the
// client's real error handling is exercised.
func injectWriteFaults(next http.RoundTripper) http.RoundTripper { return faultTransport{next} }

type faultTransport struct{ next http.RoundTripper }

// RoundTrip implements [http.RoundTripper].
func (t faultTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	if request.Method == http.MethodGet {
		return t.next.RoundTrip(request)
	}

	// Buffer the body: a delayed write is sent after RoundTrip has returned.
	body, err := readBody(request)
	if err != nil {
		return nil, err
	}

	var response *http.Response
	err = scenario.Gate(request.Context(), func(ctx context.Context) error {
		forwarded := request.Clone(ctx)
		forwarded.Body = io.NopCloser(bytes.NewReader(body))
		var err error
		response, err = t.next.RoundTrip(forwarded) //nolint:bodyclose // closed by the client, or by faultResponse
		return err
	})

	if fault, ok := errors.AsType[*scenario.InjectedError](err); ok {
		return faultResponse(request, response, fault.Word)
	}
	return response, err
}

// readBody reads and closes the body of a request, if it has one.
func readBody(request *http.Request) ([]byte, error) {
	if request.Body == nil {
		return nil, nil
	}
	defer request.Body.Close()
	body, err := io.ReadAll(request.Body)
	if err != nil {
		return nil, fmt.Errorf("read a request's body: %w", err)
	}
	return body, nil
}

// faultResponse imitates the API server's response for an injected fault. A
// fault without an HTTP status becomes a timeout. If the write was sent, lost
// is its real response, which is discarded.
func faultResponse(request *http.Request, lost *http.Response, fault string) (*http.Response, error) {
	if lost != nil {
		if err := lost.Body.Close(); err != nil {
			return nil, fmt.Errorf("close a lost response: %w", err)
		}
	}

	statusCodes := map[string]int{
		"unavailable": http.StatusServiceUnavailable,
		"throttled":   http.StatusTooManyRequests,
		"forbidden":   http.StatusForbidden,
		"conflict":    http.StatusConflict,
		"not-found":   http.StatusNotFound,
		"invalid":     http.StatusUnprocessableEntity,
	}

	code, ok := statusCodes[fault]
	if !ok {
		return nil, fmt.Errorf("the response is lost: %w", os.ErrDeadlineExceeded)
	}

	response := &http.Response{
		StatusCode: code,
		Status:     fmt.Sprintf("%d %s", code, http.StatusText(code)),
		Proto:      "HTTP/1.1",
		ProtoMajor: 1,
		ProtoMinor: 1,
		Header:     http.Header{"Content-Type": {"application/json"}},
		Request:    request,
	}

	details := ""
	if code == http.StatusTooManyRequests {
		response.Header.Set("Retry-After", "2")
		details = `,"details":{"retryAfterSeconds":2}`
	}

	text := fmt.Sprintf(`{"kind":"Status","apiVersion":"v1","status":"Failure",`+
		`"message":"a scenario's fault","code":%d%s}`, code, details)
	response.Body = io.NopCloser(bytes.NewReader([]byte(text)))
	response.ContentLength = int64(len(text))
	return response, nil
}
