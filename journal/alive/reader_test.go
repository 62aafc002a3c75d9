package alive

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"
)

func change(revision uint64) Change { return Change{Entry: Entry{Revision: revision}} }

func TestReaderDetectsMissingChange(t *testing.T) {
	r := newReader(nil)
	require.NoError(t, r.add(change(5), true, 1))
	require.NoError(t, r.add(change(9), false, 2))
	require.ErrorContains(t, r.add(change(11), true, 4), "change 4 came after 2")
	require.Equal(t, []Change{change(5)}, r.take())
	require.Empty(t, r.take())
}

// TestReaderDetectsNewBucket has the consumer go on in a new bucket, as it may
// in a cluster.
func TestReaderDetectsNewBucket(t *testing.T) {
	r := newReader(nil)
	require.NoError(t, r.add(change(5), true, 1))
	require.ErrorContains(t, r.add(change(5), true, 2), "the bucket was lost")
}

// fakeLeader is the bucket's leader with this newest revision, or an error.
type fakeLeader struct {
	jetstream.Stream
	revision uint64
	err      error
}

func (l *fakeLeader) GetLastMsgForSubject(context.Context, string) (*jetstream.RawStreamMsg, error) {
	if l.err != nil {
		return nil, l.err
	}
	return &jetstream.RawStreamMsg{Sequence: l.revision}, nil
}

// TestCheckerDetectsConsumerBehindLeader has a consumer that sends idle
// messages, but not the changes that the leader has.
func TestCheckerDetectsConsumerBehindLeader(t *testing.T) {
	r := newReader(nil)
	l := &fakeLeader{err: jetstream.ErrMsgNotFound}
	c := consumerChecker{reader: r, stream: l}
	order := uint64(0)
	check := func() error { r.messages++; return c.check(t.Context()) }
	add := func(revision uint64) {
		order++
		require.NoError(t, r.add(change(revision), true, order))
	}
	require.NoError(t, check(), "the bucket is empty")
	require.NoError(t, check())
	add(5)
	require.NoError(t, check())
	l.revision, l.err = 5, nil
	require.NoError(t, check())
	require.NoError(t, check(), "revision 5 has arrived")
	l.revision = 6
	require.NoError(t, check(), "revision 6 may be on its way")
	add(6)
	require.NoError(t, check())
	l.revision = 7
	require.NoError(t, check())
	require.ErrorContains(t, check(), "revision 7 of the bucket's leader has not arrived")

	c = consumerChecker{reader: r, stream: &fakeLeader{err: jetstream.ErrNoStreamResponse}}
	require.NoError(t, check(), "a message has arrived")
	require.ErrorIs(t, check(), jetstream.ErrNoStreamResponse)
	require.ErrorIs(t, c.check(t.Context()), errSilent)
}

// deletedBucket answers no question.
type deletedBucket struct{ jetstream.Stream }

func (deletedBucket) GetLastMsgForSubject(ctx context.Context, _ string) (*jetstream.RawStreamMsg, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// Until the watch ends, the active instance elects as if nothing were wrong with the heartbeats.
func TestNewBucketEndsTheWatchDuringACheck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b, r, began := &Bucket{restart: make(chan struct{}, 1)}, newReader(nil), time.Now()
		r.messages++ // an idle message
		time.AfterFunc(checkInterval+time.Millisecond, b.restartWatch)
		require.ErrorIs(t, b.deliver(t.Context(), nil, r, deletedBucket{}), errKeysGone)
		require.Equal(t, checkInterval+time.Millisecond, time.Since(began))
	})
}
