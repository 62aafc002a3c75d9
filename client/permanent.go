package client

import (
	"errors"

	"github.com/nats-io/nats.go"

	"github.com/leadership-journal/journald/journal"
)

// IsPermanent reports whether an error from a [Client] would recur on every
// retry. That is the case if the request is invalid or not allowed, the journal
// has lost records, or the client is closed. Timeouts, lost connections and a
// full journal are temporary.
func IsPermanent(err error) bool {
	if response, ok := errors.AsType[*responseError](err); ok && response.isPermanent() {
		return true
	}

	permanentErrors := []error{
		journal.ErrInvalid,
		journal.ErrHole,
		errClosed,
		nats.ErrAuthorization,
		nats.ErrPermissionViolation,
		nats.ErrAuthRevoked,
		nats.ErrAccountAuthExpired,
	}
	for _, permanent := range permanentErrors {
		if errors.Is(err, permanent) {
			return true
		}
	}
	return false
}
