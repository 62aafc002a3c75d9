package zk

import (
	"errors"
	"fmt"
	"slices"

	gozk "github.com/go-zookeeper/zk"

	"github.com/leadership-journal/journald/projector"
)

// wrapReadError adds the path to the error of a read. For a missing node it
// returns nil.
func wrapReadError(path string, err error) error {
	if err == nil || errors.Is(err, gozk.ErrNoNode) {
		return nil
	}
	return fmt.Errorf("read %s: %w", path, err)
}

// classifyReadError marks an error as permanent if a retry can't help. It is
// for the steps before a transaction, reading and creating parent nodes, which
// can't have changed a leader.
func classifyReadError(err error) error {
	if matchesAnyError(err, permanentErrors()) {
		return fmt.Errorf("%w: %w", projector.ErrPermanent, err)
	}
	return err
}

// classifyWriteError wraps the error of a transaction so that the projector,
// which retries failed writes, knows how to go on:
//
//   - Not wrapped: the transaction was not executed, and a retry may succeed.
//   - ErrConflict: a node has changed since it was read.
//   - ErrPermanent: an operator must intervene.
//   - ErrUnknownOutcome: it may have been applied, as after a lost connection.
func classifyWriteError(err error) error {
	switch {
	case matchesAnyError(err, []error{errUnreachable, errThrottled, gozk.ErrNoServer, gozk.ErrSessionMoved}):
		return err
	case matchesAnyError(err, conflictErrors()):
		return fmt.Errorf("%w: %w", projector.ErrConflict, err)
	case matchesAnyError(err, permanentErrors()):
		return fmt.Errorf("%w: %w", projector.ErrPermanent, err)
	}
	return fmt.Errorf("%w: %w", projector.ErrUnknownOutcome, err)
}

// Errors for the ZooKeeper result codes that the client library does not know.
// These texts are in the push records of journals.
var (
	errQuotaExceeded = errors.New("a quota of ZooKeeper is exceeded: raise it, or delete znodes below its path")
	errAuthRequired  = errors.New("ZooKeeper refuses clients without authentication: set zookeeper.acl: digest, if it accepts that scheme")
	errThrottled     = errors.New("ZooKeeper is overloaded, and did not execute the request")
)

// translateErrorCode translates the error codes that the library does not know.
// It exposes them only as text, so the text is compared. Other errors pass
// through.
func translateErrorCode(err error) error {
	if err == nil {
		return nil
	}
	switch err.Error() {
	case "unknown error: -124": // SESSIONCLOSEDREQUIRESASLAUTH
		return errAuthRequired
	case "unknown error: -125": // QUOTAEXCEEDED
		return errQuotaExceeded
	case "unknown error: -127": // THROTTLEDOP
		return errThrottled
	}
	return err
}

// conflictErrors returns the errors for a transaction that is based on an old
// version.
func conflictErrors() []error {
	return []error{
		gozk.ErrBadVersion,
		gozk.ErrNoNode,
		gozk.ErrNodeExists,
		gozk.ErrNotEmpty,
	}
}

// permanentErrors returns the errors that will come again until an operator
// does something.
func permanentErrors() []error {
	return []error{
		gozk.ErrNoAuth,
		gozk.ErrInvalidACL,
		gozk.ErrAuthFailed,
		gozk.ErrBadArguments,
		gozk.ErrInvalidPath,
		gozk.ErrNoChildrenForEphemerals,
		errQuotaExceeded,
		errAuthRequired,
		errUnknownHash,
	}
}

func matchesAnyError(err error, targets []error) bool {
	return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
}
