package candidate

import (
	"context"
	"errors"
	"fmt"

	"github.com/leadership-journal/journald/client"
)

// The reasons for which the context of the leader's work ends. Compare
// [context.Cause] with them, using [errors.Is]. Another reason is [Yielded]. If
// the context of [Run] has ended, the cause wraps the cause of that context. In
// all cases the work must stop at once.
var (
	// ErrLeaseLost means that the lease was not renewed in time, or that
	// journald has ended it. Another candidate may become the leader soon.
	ErrLeaseLost = errors.New("the lease is lost: stop leading at once; the candidate takes part again by itself")

	// ErrTermOver means that the journal has closed the term.
	ErrTermOver = errors.New("the journal has closed the term: stop leading at once; the candidate takes part again by itself")

	// ErrReplaced means that another process has joined with the same name.
	// [Run] returns this error too.
	ErrReplaced = errors.New("another process has joined by this name: " +
		"give each a name of its own, or start the newer one when the older one has ended")
)

// errShutdown is part of the cause if the context of Run has ended.
var errShutdown = errors.New("the candidate was told to end")

func shutdownCause(ctx context.Context) error {
	return fmt.Errorf("%w: %w", errShutdown, context.Cause(ctx))
}

// Yielded is the cause if the service was told to give up its leadership. Find
// it with [errors.As] or [errors.AsType].
type Yielded struct{ client.Yield }

// Error returns the reason for the yield, and the name of the next leader if it
// is known.
func (y *Yielded) Error() string {
	successor := ""
	if y.To != "" {
		successor = " to " + y.To
	}
	return fmt.Sprintf("told to yield%s (%s): stop leading at once; the candidate takes part again by itself",
		successor, y.Reason)
}
