package zkbackend

import (
	"context"
	"errors"

	gozk "github.com/go-zookeeper/zk"

	"github.com/leadership-journal/journald/internal/scenario"
)

// injectWriteFault injects faults into a ZooKeeper write. In [scenario.Gate],
// the running test scenario decides whether the write is sent at once, late or
// never, and whether its response is lost. A fault is returned as the client
// library's own error, so that the adapter's real error handling is exercised.
func injectWriteFault(ctx context.Context, write func(context.Context) error) error {
	err := scenario.Gate(ctx, write)
	if fault, ok := errors.AsType[*scenario.InjectedError](err); ok {
		return faultError(fault.Word)
	}
	return err
}

// errThrottled imitates the library's error for ZooKeeper's ZTHROTTLEDOP. The
// library has no name for that code.
var errThrottled = errors.New("unknown error: -127")

// faultError maps the backend-neutral name of a fault to a ZooKeeper error.
func faultError(fault string) error {
	switch fault {
	case "unavailable":
		return gozk.ErrNoServer
	case "throttled":
		return errThrottled
	case "forbidden":
		return gozk.ErrNoAuth
	case "conflict":
		return gozk.ErrBadVersion
	case "not-found":
		// The fault stands for a missing Kubernetes namespace, which persists
		// until an operator acts. ErrNoNode would not do, because the adapter
		// creates missing parents. An ephemeral parent is the closest match.
		return gozk.ErrNoChildrenForEphemerals
	case "invalid":
		return gozk.ErrBadArguments
	}
	// A timeout: the client can't tell whether the write was applied.
	return gozk.ErrConnectionClosed
}
