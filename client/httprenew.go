package client

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/leadership-journal/journald/internal/lib/network"
	"github.com/leadership-journal/journald/internal/wire/protocol"
	"github.com/leadership-journal/journald/journal/alive"
)

// lateAnswerTimeout is how long a renewal that was given up keeps its connection.
const lateAnswerTimeout = 15 * time.Second

// Renew implements [Client].
func (c *httpClient) Renew(
	ctx context.Context, key alive.Key, heartbeat alive.Heartbeat, revision uint64,
) (uint64, error) {
	newRevision, err := c.renew(ctx, key, heartbeat, revision)
	response, ok := errors.AsType[*responseError](err)
	if ok && response.fromJournald && response.problem.Status == http.StatusConflict {
		err = &alive.Conflict{Key: key, Found: response.problem.Found}
	}
	if err != nil {
		return 0, fmt.Errorf("renew the heartbeat of %s in %s: %w", key.Candidate, key.Group, err)
	}
	return newRevision, nil
}

func (c *httpClient) renew(
	ctx context.Context, key alive.Key, heartbeat alive.Heartbeat, revision uint64,
) (uint64, error) {
	ctx, done, err := c.startCall(ctx)
	if err != nil {
		return 0, err
	}
	defer done()

	body, err := json.Marshal(&protocol.Heartbeat{
		Incarnation: heartbeat.Incarnation,
		Revision:    revision,
		Lease:       heartbeat.Lease,
		Run:         heartbeat.Run,
	})
	if err != nil {
		return 0, fmt.Errorf("encode the heartbeat: %w", err)
	}

	var newRevision atomic.Uint64
	put := func(ctx context.Context, server *url.URL, _ time.Duration) error {
		renewed, err := c.putHeartbeat(ctx, candidateURL(server, key.Group, key.Candidate)+"/alive", body)
		if err == nil {
			newRevision.Store(renewed)
		}
		return err
	}
	err = c.tryServers(ctx, renewTimeout, true, put)
	return newRevision.Load(), err
}

// putHeartbeat returns when ctx ends, but lets a request that has been sent go on. Canceling it would
// close its connection, and a leader may not get a new one in time from a server that a crowd has slowed.
func (c *httpClient) putHeartbeat(ctx context.Context, target string, body []byte) (uint64, error) {
	var isSent atomic.Bool
	trace := &httptrace.ClientTrace{WroteRequest: func(httptrace.WroteRequestInfo) { isSent.Store(true) }}
	request, cancel := context.WithCancelCause(httptrace.WithClientTrace(c.ctx, trace))
	limit := time.AfterFunc(lateAnswerTimeout, func() { cancel(context.DeadlineExceeded) })

	var renewed protocol.HeartbeatResult
	result := make(chan error, 1)
	go func() {
		defer cancel(nil)
		defer limit.Stop()
		err := c.exchange(context.WithValue(request, renewalKey{}, request), http.MethodPut, target, body, &renewed)
		if ctx.Err() != nil && isFinal(err) {
			c.lateAnswers.Add(1)
			c.hasFailed.Store(false)
		}
		result <- err
	}()

	var err error
	select {
	case err = <-result:
	case <-ctx.Done():
		if isSent.Load() {
			return 0, &url.Error{Op: "Put", URL: target, Err: context.Cause(ctx)}
		}
		cancel(context.Cause(ctx)) // also over NATS, where the error may then name a missing right
		err = <-result
	}
	return renewed.Revision, err
}

// renewalKey leads from the context of a dial, which outlives its request, to that of a renewal.
type renewalKey struct{}

// endingWithRenewal stops dialing for a renewal that another connection has served. The next
// one would use the newest connection, which a server with a full backlog may never accept.
func endingWithRenewal(dialer network.Dialer) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, protocol, address string) (net.Conn, error) {
		if renewal, ok := ctx.Value(renewalKey{}).(context.Context); ok {
			ctx = renewal
		}
		return dialer.DialContext(ctx, protocol, address)
	}
}
