package natslog

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"
)

func TestFollowerGivesUpAfterThreeMissedHeartbeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, start := &reader{}, time.Now()
		time.AfterFunc(1200*time.Millisecond, func() { r.messagesReceived.Add(1) })
		require.ErrorIs(t, new(follower).deliver(t.Context(), r), errServerSilent)
		require.Equal(t, 3*time.Second, time.Since(start))
	})
}

// deletionSpy notes how long a caller is willing to wait for the deletion of a consumer.
type deletionSpy struct {
	jetstream.JetStream
	deadline time.Time
}

func (s *deletionSpy) DeleteConsumer(ctx context.Context, stream, name string) error {
	s.deadline, _ = ctx.Deadline()
	return s.JetStream.DeleteConsumer(ctx, stream, name)
}

// A killed member answers no deletion, and a new leader waits for this instance's verdict meanwhile.
func TestSilentConsumerDoesNotDelayTheNextOne(t *testing.T) {
	l := open(t, embedded(t.TempDir()))
	spy := &deletionSpy{JetStream: l.consumerJS}
	l.consumerJS = spy
	err := l.runConsumer(t.Context(), &reader{}, heartbeatInterval, consumerConfigFrom(1),
		func(context.Context, *jetstream.ConsumerInfo) error { return errServerSilent })
	require.ErrorIs(t, err, errServerSilent)
	require.NotZero(t, spy.deadline)
	require.Less(t, time.Until(spy.deadline), heartbeatInterval)
}
