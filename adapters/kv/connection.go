package kv

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
)

// requestTimeout is the timeout of a request to the server.
const requestTimeout = 5 * time.Second

var errNotConnected = errors.New("there is no connection, nothing was sent")

// requestContext returns the context for one request. The caller must call done
// afterwards. It works around two habits of the NATS client:
//
//   - After a disconnect, the client keeps waiting for a response that can't
//     arrive. The context is canceled in that case.
//   - While disconnected, the client buffers requests and sends them later,
//     when the caller may have given up. requestContext returns errNotConnected
//     instead.
func requestContext(
	ctx context.Context, conn *nats.Conn,
) (_ context.Context, done func(), err error) {
	ctx, cancelCause := context.WithCancelCause(ctx)
	stopListening := natsconn.CancelOnDisconnect(conn, cancelCause)
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	done = func() {
		stopListening()
		cancel()
		cancelCause(nil)
	}

	// Check only now that the listener is in place, so no disconnect is missed.
	if !conn.IsConnected() {
		done()
		return nil, nil, errNotConnected
	}
	return ctx, done, nil
}

// withCause adds the reason why ctx ended, such as a disconnect, to an error
// that would otherwise only say "context canceled".
func withCause(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); err != nil && cause != nil && !errors.Is(err, cause) {
		return fmt.Errorf("%w: %w", err, cause)
	}
	return err
}
