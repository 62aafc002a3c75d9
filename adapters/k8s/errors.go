package k8s

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/leadership-journal/journald/projector"
)

// classifyRead marks the error of a read as permanent if a retry can't help,
// and otherwise attaches the delay that the server has asked for.
func classifyRead(err error) error {
	if isPermanent(statusCode(err)) {
		return fmt.Errorf("%w: %w", projector.ErrPermanent, err)
	}
	return withRetryAfter(err)
}

// classifyWrite tells the projector, which retries failed writes, whether a
// write may have taken effect and whether another attempt can succeed:
//
//   - Status 4xx, including 429: the API server has refused the write. Nothing
//     was written.
//   - Status 5xx, or no response: the outcome is unknown. etcd may have been
//     slow or changed its leader, or a proxy may have lost the response.
//   - No connection, so that the request was not sent: nothing was written.
//
// sent is set if the request got a connection, and creating if it was a create
// rather than an update.
func classifyWrite(err error, sent, creating bool) error {
	status := statusCode(err)
	switch {
	case status == 0 && !sent:
		return err
	case isRefusedByEtcd(err):
		return fmt.Errorf("%w: %w", projector.ErrPermanent, err)
	case strings.Contains(err.Error(), "failed calling webhook"):
		// Admission webhooks run before etcd, so nothing was written.
		return withRetryAfter(err)
	case status == 0, status >= http.StatusInternalServerError:
		return withRetryAfter(fmt.Errorf("%w: %w", projector.ErrUnknownOutcome, err))
	case status == http.StatusConflict, status == http.StatusNotFound && !creating:
		// The object was changed, created or deleted after it was read.
		return fmt.Errorf("%w: %w", projector.ErrConflict, err)
	case status == http.StatusNotFound, isPermanent(status):
		// The status 404 for a new object means that the namespace does
		// not exist.
		return fmt.Errorf("%w: %w", projector.ErrPermanent, err)
	}
	return withRetryAfter(err)
}

// isRefusedByEtcd reports whether etcd has refused a write: the object is too
// large, or the database is. The API server answers with 500 and etcd's text.
func isRefusedByEtcd(err error) bool {
	messages := []string{
		"etcdserver: request is too large",
		"trying to send message larger than max",
		"etcdserver: mvcc: database space exceeded",
	}
	return slices.ContainsFunc(messages, func(message string) bool {
		return strings.Contains(err.Error(), message)
	})
}

// isPermanent reports whether a request will fail until an operator intervenes.
// Expired credentials (401) are renewed automatically.
func isPermanent(status int) bool {
	switch status {
	case http.StatusUnauthorized, http.StatusRequestTimeout, http.StatusTooManyRequests,
		http.StatusConflict, http.StatusNotFound:
		return false
	}
	return status >= http.StatusBadRequest && status < http.StatusInternalServerError
}

// statusCode returns the HTTP status of the response, or 0 if there was none.
func statusCode(err error) int {
	var status apierrors.APIStatus
	if errors.As(err, &status) {
		return int(status.Status().Code)
	}
	return 0
}

// withRetryAfter adds the time from the header Retry-After to an error.
func withRetryAfter(err error) error {
	if seconds, ok := apierrors.SuggestsClientDelay(err); ok && seconds > 0 {
		return &projector.RetryAfter{After: time.Duration(seconds) * time.Second, Err: err}
	}
	return err
}
