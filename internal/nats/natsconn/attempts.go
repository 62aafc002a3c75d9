package natsconn

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
)

// answerGrace is for the answers that follow the news of an election, such as
// that to the creation of the stream.
const answerGrace = 30 * time.Millisecond

var errNewLeader = errors.New("the stream has a new leader")

// Attempts times requests to a stream out as soon as it has a new leader, since
// nobody answers those that the former one has got. A shorter timeout would do
// the same, but fail on a slow disk. The nil value has only the timeout.
type Attempts struct {
	mu    sync.Mutex
	reign context.Context
	end   context.CancelFunc
}

// NewAttempts listens for the elections of a stream until the connection is closed.
// It returns nil without a cluster, and if the server may not allow that.
func NewAttempts(conn *nats.Conn, stream string) *Attempts {
	if conn.ConnectedClusterName() == "" || (conn.AuthRequired() && !isMember(conn)) {
		return nil
	}
	a := &Attempts{}
	a.beginReign()
	// It fails only on a closed connection, and then so does each request.
	_, _ = conn.Subscribe("$JS.EVENT.ADVISORY.STREAM.LEADER_ELECTED."+stream, func(*nats.Msg) {
		a.mu.Lock()
		defer a.mu.Unlock()
		time.AfterFunc(answerGrace, a.end)
		a.beginReign()
	})
	return a
}

func (a *Attempts) beginReign() {
	a.reign, a.end = context.WithCancel(context.Background()) //nolint:forbidigo // only a signal, which belongs to no caller
}

func isMember(conn *nats.Conn) bool {
	return conn.ConnectedClusterName() != "" && conn.Opts.InProcessServer != nil
}

// Begin returns the context of one request.
func (a *Attempts) Begin(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	if a == nil {
		return ctx, cancel
	}
	inReign, abandon := context.WithCancelCause(ctx)
	a.mu.Lock()
	defer a.mu.Unlock()
	stop := context.AfterFunc(a.reign, func() { abandon(errNewLeader) })
	return attempt{Context: ctx, inReign: inReign}, func() {
		stop()
		cancel()
	}
}

// attempt reports an election as a timeout, whose outcome is just as unknown.
// It does not embed inReign, because a derived context would find that one
// through Value, and report its error, which is a cancellation.
type attempt struct {
	context.Context
	inReign context.Context
}

func (a attempt) Done() <-chan struct{} { return a.inReign.Done() }

func (a attempt) Err() error {
	err := a.inReign.Err()
	if err != nil && errors.Is(context.Cause(a.inReign), errNewLeader) {
		return context.DeadlineExceeded
	}
	return err
}

// A member repeats a question at askInterval, up to maxAsks times.
const (
	askInterval = 200 * time.Millisecond
	maxAsks     = 10
)

// FindStream looks a stream up, with [Ask] if the connection is a member's.
func FindStream(ctx context.Context, js jetstream.JetStream, name string) (jetstream.Stream, error) {
	if !isMember(js.Conn()) {
		return js.Stream(ctx, name)
	}
	return Ask(ctx, func(ctx context.Context) (jetstream.Stream, error) { return js.Stream(ctx, name) })
}

// Ask repeats a question while it still waits, since a cluster drops questions during
// an election. The first answer counts.
func Ask[T any](ctx context.Context, question func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type answer struct {
		value T
		err   error
	}
	answers := make(chan answer, maxAsks)
	for range maxAsks {
		go func() {
			value, err := question(ctx)
			answers <- answer{value, err}
		}()
		select {
		case a := <-answers:
			return a.value, a.err
		case <-time.After(askInterval):
		}
	}
	a := <-answers
	return a.value, a.err
}
