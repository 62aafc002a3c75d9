package alive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/nats/natsconn"
)

const (
	// consumerTimeout is the time after which the server deletes a consumer
	// that nobody reads.
	consumerTimeout = 30 * time.Second

	// idleInterval is the interval at which the server sends a message when
	// there are no changes.
	idleInterval = 500 * time.Millisecond

	// checkInterval is the interval at which a watch verifies that it is still
	// receiving all changes.
	checkInterval = 2 * time.Second

	// deliveryInterval is the minimum time between two reports to the
	// listener. Changes in between are reported together.
	deliveryInterval = 50 * time.Millisecond

	// minRestartWait and maxRestartWait bound the backoff between attempts to
	// start a watch, before jitter is applied.
	minRestartWait = 50 * time.Millisecond
	maxRestartWait = 500 * time.Millisecond

	// deleteTimeout is short, since the server of a broken watch is probably down,
	// and nobody is elected until the next watch has begun.
	deleteTimeout = 250 * time.Millisecond
)

// Change is a heartbeat that was read from the bucket, with the time of its
// arrival.
type Change struct {
	Key
	Entry
	Received time.Time // time of the arrival, by the monotonic clock of this process
	Stored   time.Time // time of the write, by the clock of the bucket's leader
}

// Listener receives the heartbeats of all candidates. It has to tell a silent
// candidate from a broken watch, or a network fault on its own side would look
// as if every lease had expired. So the changes of each watch are bracketed:
//
//	Began, Changed, Changed, ..., Lost, Began, Changed, ...
//
// The methods are never called concurrently.
type Listener interface {
	// Began starts a new watch. After that, Changed reports the current
	// value of every key, and then the changes. The listener must forget
	// earlier reports: changes may have been missed, or the bucket was
	// lost.
	Began()

	// Changed reports changes in their order. For each key it may leave out
	// all but the newest change.
	Changed(changes []Change)

	// Lost reports that changes are missed, until Began is called again. A
	// lost connection is detected within seconds.
	Lost()
}

// Follow reports all heartbeats to the listener until ctx ends, and returns the
// cause.
//
// It starts a new watch if the connection breaks, the server sends nothing, or
// the consumer has missed changes. If the bucket was lost, Follow creates it
// again. It doesn't report deleted keys.
func (b *Bucket) Follow(ctx context.Context, listener Listener) error {
	for attempt := 0; ; attempt++ {
		start := time.Now()
		err := b.watch(ctx, listener)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}

		if time.Since(start) > requestTimeout {
			attempt = 0 // the watch has lasted for a while, so reset the backoff
		}
		b.opts.Logger.WarnContext(ctx, "heartbeat watch restarts", "error", err)
		waitToRestart(ctx, attempt)
	}
}

// waitToRestart waits before the next attempt to start a watch. The wait grows
// with each attempt, and is partly random.
func waitToRestart(ctx context.Context, attempt int) {
	const maxDoublings = 10 // keeps the shift from overflowing
	wait := min(minRestartWait<<min(attempt, maxDoublings), maxRestartWait)
	sleep.For(ctx, wait/2+rand.N(wait/2)) //nolint:gosec // spreads load, nothing else
}

var (
	errSilent   = errors.New("the server sends neither changes nor idle messages")
	errKeysGone = errors.New("keys that were reported are gone")
)

// watch reports the heartbeats that one consumer receives. It returns the error
// that ended the watch.
func (b *Bucket) watch(ctx context.Context, listener Listener) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer natsconn.CancelOnDisconnect(b.js.Conn(), cancel)()
	if !b.js.Conn().IsConnected() {
		return errDisconnected
	}

	stream, err := b.ensureStreamWithin(ctx, requestTimeout)
	if err != nil {
		return err
	}

	// Subscribe first, so that the consumer's first messages have a receiver.
	r := newReader(cancel)
	inbox, unsubscribe, err := r.subscribe(b.js.Conn())
	if err != nil {
		return err
	}
	defer unsubscribe()
	name, err := b.createConsumer(ctx, inbox)
	if err != nil {
		return err
	}
	defer b.deleteConsumer(ctx, name)

	listener.Began()
	defer listener.Lost()
	return b.deliver(ctx, listener, r, stream)
}

func (b *Bucket) ensureStreamWithin(
	ctx context.Context, timeout time.Duration,
) (jetstream.Stream, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return b.ensureStream(ctx)
}

// createConsumer creates a NATS consumer. The server then sends the current
// value of each key, and after that every change, to the subject inbox.
func (b *Bucket) createConsumer(ctx context.Context, inbox string) (name string, err error) {
	ctx, cancel := b.attempts.Begin(ctx, requestTimeout)
	defer cancel()

	c, err := b.js.CreatePushConsumer(ctx, streamName, jetstream.ConsumerConfig{
		DeliverPolicy:     jetstream.DeliverLastPerSubjectPolicy,
		FilterSubject:     subjectPrefix + ">",
		AckPolicy:         jetstream.AckNonePolicy,
		DeliverSubject:    inbox,
		FlowControl:       true,
		IdleHeartbeat:     idleInterval,
		MemoryStorage:     true,
		Replicas:          1,
		InactiveThreshold: consumerTimeout,
	})
	if err != nil {
		return "", fmt.Errorf("watch the key-value bucket %s: %w", Name, err)
	}
	return c.CachedInfo().Name, nil
}

// deleteConsumer deletes a consumer. If that fails, the server deletes the
// consumer after consumerTimeout.
func (b *Bucket) deleteConsumer(ctx context.Context, name string) {
	if !b.js.Conn().IsConnected() {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), deleteTimeout)
	defer cancel()
	if err := b.js.DeleteConsumer(ctx, streamName, name); err != nil {
		b.opts.Logger.DebugContext(ctx, "consumer left to expire", "error", err)
	}
}

// deliver passes changes to the listener, until the consumer has missed some or
// the connection is lost.
func (b *Bucket) deliver(
	ctx context.Context, listener Listener, r *reader, stream jetstream.Stream,
) error {
	select {
	case <-b.restart: // remove a request to restart that is older than this watch
	default:
	}

	// A restart also ends a check, whose question a deleted bucket never answers.
	var restarter sync.WaitGroup
	defer restarter.Wait()
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	restarter.Go(func() {
		select {
		case <-b.restart:
			stop(errKeysGone)
		case <-ctx.Done():
		}
	})

	ticker := time.NewTicker(checkInterval)
	defer ticker.Stop()
	checker := consumerChecker{reader: r, stream: stream}
	for {
		select {
		case <-r.changesAvailable:
			listener.Changed(r.take())
			sleep.For(ctx, deliveryInterval)
		case <-ticker.C:
			if err := checker.check(ctx); err != nil {
				return cmp.Or(context.Cause(ctx), err)
			}
			ticker.Reset(checkInterval) // after a late tick, the next one could come before any idle message
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// consumerChecker detects that a consumer has missed changes, or that the
// server sends nothing any more.
type consumerChecker struct {
	reader   *reader
	stream   jetstream.Stream
	messages uint64 // number of messages at the last check
	revision uint64 // newest revision that had arrived at the last check
	expected uint64 // newest revision at the bucket's leader at the last check, or 0
}

// check returns an error if the consumer has missed a change, or if no message
// has arrived since the last check.
//
// If no change has arrived since then, it asks the bucket's leader for its
// newest revision. The next check returns an error if that revision has not
// arrived by then.
func (c *consumerChecker) check(ctx context.Context) error {
	messages, revision := c.reader.progress()
	silent := messages == c.messages // not even an idle message has arrived
	idle := revision == c.revision   // no change has arrived
	c.messages = messages
	c.revision = revision
	switch {
	case silent:
		return errSilent
	case !idle:
		c.expected = 0
		return nil
	case revision < c.expected:
		return fmt.Errorf("revision %d of the bucket's leader has not arrived", c.expected)
	}

	// Either nobody is writing, or the consumer has fallen behind. Only the
	// leader can tell.
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	m, err := c.stream.GetLastMsgForSubject(ctx, subjectPrefix+">")
	switch {
	case errors.Is(err, jetstream.ErrMsgNotFound):
		c.expected = 0
	case err != nil:
		return fmt.Errorf("ask the bucket's leader for the newest key: %w", err)
	default:
		c.expected = m.Sequence
	}
	return nil
}
