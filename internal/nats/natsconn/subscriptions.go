package natsconn

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/leadership-journal/journald/internal/lib/sleep"
)

// The waits between the trials of refused subscriptions. The server logs each one that fails.
const (
	minTrialWait = 500 * time.Millisecond
	maxTrialWait = 30 * time.Second
)

// maxRefused bounds the list, since each consumer subscribes to a new inbox.
const maxRefused = 16

// subscription is the zero value for one that was refused for their number.
type subscription struct{ subject, queue string }

// refusedSubscriptions are those that the server has refused or removed since the last reconnect.
type refusedSubscriptions struct {
	added chan struct{}

	mu   sync.Mutex
	list []subscription
	err  error
}

// note takes any error of the server.
func (r *refusedSubscriptions) note(err error) {
	var s subscription
	if _, rest, ok := strings.Cut(err.Error(), "Subscription to "); ok && errors.Is(err, nats.ErrPermissionViolation) {
		_, _ = fmt.Sscanf(rest, "%q using queue %q", &s.subject, &s.queue) // the queue is optional
	} else if !errors.Is(err, nats.ErrMaxSubscriptionsExceeded) {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	if r.err = err; !slices.Contains(r.list, s) {
		r.list = append(r.list[max(len(r.list)+1-maxRefused, 0):], s)
	}
	select {
	case r.added <- struct{}{}:
	default:
	}
}

func (r *refusedSubscriptions) clear() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.list, r.err = nil, nil
}

func (r *refusedSubscriptions) all() []subscription {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.list)
}

func (r *refusedSubscriptions) lastError() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.err
}

// renewSubscriptions reconnects when a refused subscription has become allowed, since the
// NATS client sends subscriptions again only then. A reconnect fails all requests under way,
// so the trials have a connection of their own, and a right that is missing for good causes none.
func (c *Conn) renewSubscriptions(ctx context.Context) {
	wait := minTrialWait
	for {
		idleSince := time.Now()
		select {
		case <-ctx.Done():
			return
		case <-c.refused.added:
		}
		// The servers of a cluster may differ in their rights, so a refusal right after a reconnect keeps the wait.
		if time.Since(idleSince) > maxTrialWait {
			wait = minTrialWait
		}
		for len(c.refused.all()) > 0 && sleep.For(ctx, wait) {
			wait = min(2*wait, maxTrialWait)
			if c.allowsAny(c.refused.all()) {
				c.logger.InfoContext(ctx, "nats allows a subscription that it had refused, reconnecting")
				c.refused.clear()
				_ = c.ForceReconnect() // fails only if the connection is closed
			}
		}
	}
}

// allowsAny reports whether a new connection can make one of the subscriptions.
func (c *Conn) allowsAny(refused []subscription) bool {
	options := c.options
	options.AllowReconnect, options.PermissionErrOnSubscribe = false, false
	options.AsyncErrorCB = func(*nats.Conn, *nats.Subscription, error) {} // the default prints it
	trial, err := options.Connect()
	if err != nil {
		return false
	}
	defer trial.Close()
	return slices.ContainsFunc(refused, func(s subscription) bool {
		if s.subject == "" {
			return allows(trial, subscription{subject: trial.NewInbox()}, c.NumSubscriptions())
		}
		return allows(trial, s, 1)
	})
}

// allows subscribes so many times. It unsubscribes at once, so as to take no requests from a queue.
func allows(trial *nats.Conn, s subscription, times int) bool {
	before := trial.LastError()
	var made []*nats.Subscription
	for range times {
		sub, err := trial.QueueSubscribeSync(s.subject, s.queue)
		if err != nil {
			return false
		}
		made = append(made, sub)
	}
	for _, sub := range made {
		_ = sub.Unsubscribe() // the flush fails too
	}
	if trial.FlushTimeout(SilentServerTimeout) != nil {
		return false
	}
	after := trial.LastError()
	return errors.Is(after, before) && !errors.Is(after, nats.ErrMaxSubscriptionsExceeded) // each denial is a new error
}
