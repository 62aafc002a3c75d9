package projector

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// RequestTimeout is the time that a target gets for a request, after which the outcome
// is unknown. An admission webhook may take 30 s, and the API server gives up after 34 s.
//
// No guarantee rests on it. The end of this instance's active period cancels the
// request, and the fence and the condition of each write stop one that lands later still.
const RequestTimeout = 35 * time.Second

var errRequestTimeout = fmt.Errorf("there was no answer within %s", RequestTimeout)

type requestTimerKey struct{}

// BeginWrite gives the next request of a push the whole [RequestTimeout]. A target
// calls it before each write if a push may need several, as for a missing object.
func BeginWrite(ctx context.Context) {
	if timer, ok := ctx.Value(requestTimerKey{}).(*time.Timer); ok {
		timer.Reset(RequestTimeout)
	}
}

// withinRequestTimeout runs a push, and cancels it when a request has used up its time.
func withinRequestTimeout(ctx context.Context, push func(context.Context) (Receipt, error)) (Receipt, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	timer := time.AfterFunc(RequestTimeout, func() { cancel(errRequestTimeout) })
	defer timer.Stop()

	receipt, err := push(context.WithValue(ctx, requestTimerKey{}, timer))
	if cause := context.Cause(ctx); err != nil && cause != nil && !errors.Is(err, cause) {
		err = fmt.Errorf("%w: %w", cause, err) // the backend's client may only say that its context has ended
	}
	return receipt, err
}
