package natsconn

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/leadership-journal/journald/internal/lib/redact"
	"github.com/leadership-journal/journald/internal/lib/retry"
)

// SilentServerTimeout is how long a client waits for a sign of life that costs
// the server no work: the answer to a ping, or the greeting of a connection.
const SilentServerTimeout = 1500 * time.Millisecond

// The waits between the attempts of [Conn.Replace].
const (
	minReplaceWait = 100 * time.Millisecond
	maxReplaceWait = 2 * time.Second
)

// ErrClosed means that the NATS client has given a connection up. It does so after any error
// of the server that it does not know, such as a message above a max_payload that a reload has lowered.
var ErrClosed = errors.New("the NATS client has closed its connection")

// Conn is a connection that logs why it does not work, and renews the subscriptions that the
// server has refused once they are allowed. Its owner must replace it when [Conn.Ended] ends.
type Conn struct {
	*nats.Conn

	options nats.Options // without the handlers
	logger  *slog.Logger
	ended   context.Context
	end     context.CancelCauseFunc
	tasks   sync.WaitGroup

	faults           faults
	refused          refusedSubscriptions
	lastDenial       atomic.Pointer[Denial]
	isCheckingServer atomic.Bool
}

// Denial is a permission error. The server does not answer a message that the
// client may not send. It reports the error separately.
type Denial struct {
	At  time.Time
	Err error
}

// ConnectURL is [Connect] with the arguments of [nats.Connect].
func ConnectURL(ctx context.Context, urls string, changes []nats.Option, logger *slog.Logger) (*Conn, error) {
	options := nats.GetDefaultOptions()
	for url := range strings.SplitSeq(urls, ",") {
		if url = strings.TrimSpace(url); url != "" {
			options.Servers = append(options.Servers, url)
		}
	}
	for _, change := range changes {
		if change == nil {
			continue
		}
		if err := change(&options); err != nil {
			return nil, err
		}
	}
	return Connect(ctx, options, logger)
}

// Connect opens a connection, and replaces the handlers of the options. It lasts until Close.
func Connect(ctx context.Context, options nats.Options, logger *slog.Logger) (*Conn, error) {
	options.DisconnectedErrCB, options.ReconnectedCB, options.ReconnectErrCB = nil, nil, nil
	options.AsyncErrorCB, options.ClosedCB = nil, nil
	c := &Conn{options: options, logger: logger, refused: refusedSubscriptions{added: make(chan struct{}, 1)}}
	c.ended, c.end = context.WithCancelCause(context.WithoutCancel(ctx))

	options.DisconnectedErrCB, options.ReconnectedCB, options.ReconnectErrCB = c.onDisconnect, c.onReconnect, c.onFailedReconnect
	options.AsyncErrorCB, options.ClosedCB, options.NoCallbacksAfterClientClose = c.onError, c.onClose, true
	var err error
	if c.Conn, err = options.Connect(); err != nil {
		c.end(nil)
		return nil, err
	}
	c.tasks.Go(func() { c.renewSubscriptions(c.ended) })
	return c, nil
}

// Close closes the connection. It may be called more than once.
func (c *Conn) Close() {
	c.end(nil)
	c.Conn.Close()
	c.tasks.Wait()
}

// Ended returns a context that ends with the connection. Its cause wraps [ErrClosed], unless Close was called.
func (c *Conn) Ended() context.Context { return c.ended }

// Replace waits until the connection has ended, and opens another one like it. It tries
// until use accepts one. It returns nil if ctx ends first.
func (c *Conn) Replace(ctx context.Context, use func(*Conn) error) *Conn {
	select {
	case <-ctx.Done():
		return nil
	case <-c.ended.Done():
	}
	c.Close()
	for range retry.Backoff(ctx, minReplaceWait, maxReplaceWait) {
		next, err := Connect(ctx, c.options, c.logger)
		if err != nil {
			c.onFailedReconnect(nil, err)
			continue
		}
		if err = use(next); err == nil {
			next.onReconnect(next.Conn)
			return next
		}
		next.Close()
		c.onFailedReconnect(nil, err)
	}
	return nil
}

// LastDenial returns the newest permission error, or nil.
func (c *Conn) LastDenial() *Denial { return c.lastDenial.Load() }

// Fault returns why the connection does not work, or nil if no reason is known.
func (c *Conn) Fault() error {
	if c.IsConnected() {
		return c.refused.lastError()
	}
	return c.faults.recent()
}

// CheckServerAfter takes the result of a request that can't wait long. After a
// timeout it pings the server in the background, and moves to another one if
// there is no answer. The connection's own pings take 15 s to find a frozen
// server, which is longer than a lease can bear.
func (c *Conn) CheckServerAfter(err error) {
	if !errors.Is(err, context.DeadlineExceeded) || len(c.Servers()) < 2 || c.isCheckingServer.Swap(true) {
		return
	}
	go func() { // ends with the timeout, or with the connection
		defer c.isCheckingServer.Store(false)
		reconnects := c.Stats().Reconnects
		if c.FlushTimeout(SilentServerTimeout) != nil && c.IsConnected() && c.Stats().Reconnects == reconnects {
			c.logger.Warn("the NATS server does not answer, moving to another one")
			_ = c.ForceReconnect() // fails only if the connection is closed
		}
	}()
}

func (c *Conn) onDisconnect(_ *nats.Conn, err error) {
	c.faults.clear()
	c.refused.clear() // a reconnect sends all subscriptions again
	if err != nil {
		c.logger.Warn("nats connection lost", "error", err)
	}
}

func (c *Conn) onReconnect(conn *nats.Conn) {
	c.logger.Info("nats connection restored", "url", redact.Servers(conn.ConnectedUrl()))
}

func (c *Conn) onFailedReconnect(_ *nats.Conn, err error) {
	if err = redact.Error(err); c.faults.add(err) {
		c.logger.Warn("connecting to nats failed", "error", err)
	}
}

func (c *Conn) onError(_ *nats.Conn, _ *nats.Subscription, err error) {
	if errors.Is(err, nats.ErrPermissionViolation) {
		c.lastDenial.Store(&Denial{At: time.Now(), Err: err})
	}
	c.refused.note(err)
	if c.faults.add(err) {
		c.logger.Warn("nats reported an error", "error", err)
	}
}

func (c *Conn) onClose(conn *nats.Conn) {
	err := ErrClosed
	if cause := conn.LastError(); cause != nil {
		err = fmt.Errorf("%w: %w", err, cause)
	}
	c.faults.add(err)
	c.logger.Warn("nats connection lost", "error", err)
	c.end(err)
}
