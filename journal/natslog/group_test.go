package natslog

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/internal/testenv/natsenv"
	"github.com/leadership-journal/journald/internal/testenv/virtual"
	"github.com/leadership-journal/journald/journal"
)

func confirmOf(group, id string) journal.Event {
	e := confirm(id)
	e.Group = group
	return e
}

func takeover(id string) journal.Event {
	return journal.Event{
		ID: id, Source: "projector/j", Group: "_", Time: time.Unix(1700000000, 0).UTC(), Data: &journal.Takeover{Instance: "j"},
	}
}

// groupSubscription is a running call of FollowGroup.
type groupSubscription struct {
	t     *testing.T
	ids   chan string // of records, and "current" once
	ended chan error
	stop  context.CancelFunc
}

func followGroup(t *testing.T, l *Log, group string) *groupSubscription {
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	g := &groupSubscription{t, make(chan string, 10000), make(chan error, 1), cancel}
	go func() {
		was := false
		g.ended <- l.FollowGroup(ctx, group, func(records []journal.Record, current bool) error {
			for _, r := range records {
				g.ids <- r.Event.ID
			}
			if current && !was {
				g.ids <- "current"
			}
			was = current
			return nil
		})
	}()
	t.Cleanup(cancel)
	return g
}

func (g *groupSubscription) requireIDs(want ...string) {
	g.t.Helper()
	for _, id := range want {
		select {
		case got := <-g.ids:
			require.Equal(g.t, id, got)
		case err := <-g.ended:
			require.FailNow(g.t, "the subscription has ended", "%v", err)
		case <-time.After(30 * time.Second):
			require.FailNow(g.t, "missing record", id)
		}
	}
}

func TestFollowGroup(t *testing.T) {
	testOneAndThreeNodes(t, func(t *testing.T, l *Log) {
		ctx := bounded(t, time.Minute)
		other := followGroup(t, l, "none")
		other.requireIDs("current")
		_, err := l.Append(ctx, takeover("t1"), confirmOf("flink", "a"), confirmOf("flink-2", "x"), confirmOf("flink", "b"))
		require.NoError(t, err)
		g := followGroup(t, l, "flink")
		g.requireIDs("t1", "a", "b", "current")
		_, err = l.Append(ctx, confirmOf("flink-2", "y"), confirmOf("flink", "c"), takeover("t2"), confirmOf("fl.ink", "z"))
		require.NoError(t, err)
		g.requireIDs("c", "t2")
		other.requireIDs("t1", "t2")
		followGroup(t, l, "fl.ink").requireIDs("t1", "t2", "z", "current")
		g.stop()
		require.ErrorIs(t, <-g.ended, context.Canceled)
	})
}

func TestFollowGroupReturnsError(t *testing.T) {
	l := open(t, embedded(t.TempDir()))
	enough := errors.New("enough")
	require.Equal(t, enough, l.FollowGroup(t.Context(), "flink", func([]journal.Record, bool) error { return enough }))
}

func deleteConsumers(t *testing.T, l *Log) {
	// A cluster drops the request for a consumer that is just being created or removed.
	require.NoError(t, natsconn.Retry(bounded(t, time.Minute), func(ctx context.Context) error {
		var failed error
		names := l.stream.ConsumerNames(ctx)
		for name := range names.Name() {
			if err := l.stream.DeleteConsumer(ctx, name); !errors.Is(err, jetstream.ErrConsumerNotFound) {
				failed = errors.Join(failed, err)
			}
		}
		return errors.Join(failed, names.Err())
	}))
}

// The count in the next message or heartbeat reveals a lost message.
func TestLostMessageIsNoticed(t *testing.T) {
	reply := func(count int) *nats.Msg {
		return &nats.Msg{Reply: fmt.Sprintf("$JS.ACK.LEADERSHIP.c.1.%d.%d.1700000000123456789.0", 10*count, count), Data: []byte("{}")}
	}
	heartbeat := func(count string) *nats.Msg {
		return &nats.Msg{Header: nats.Header{"Status": {"100"}, "Nats-Last-Consumer": {count}}}
	}
	for name, c := range map[string]struct {
		messages []*nats.Msg
		passed   int
		lost     string
	}{
		"nothing":                {[]*nats.Msg{heartbeat("0"), reply(1), heartbeat("1"), heartbeat(""), reply(2), heartbeat("2")}, 2, ""},
		"one in between":         {[]*nats.Msg{reply(1), reply(3), reply(4)}, 1, "message 3 of the consumer came after 1"},
		"the first":              {[]*nats.Msg{reply(2), reply(3)}, 0, "message 2 of the consumer came after 0"},
		"the last":               {[]*nats.Msg{reply(1), reply(2), heartbeat("3")}, 2, "message 3 of the consumer did not come, 2 did"},
		"none, but one is twice": {[]*nats.Msg{reply(1), reply(1)}, 1, "message 1 of the consumer came after 1"},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancelCause(t.Context())
			r := &reader{ctx: t.Context(), fail: cancel, batches: make(chan []journal.Record, 10), hasSubjectFilter: true, sub: &nats.Subscription{}}
			for _, m := range c.messages {
				r.handle(m)
			}
			close(r.batches)
			passed := 0
			for batch := range r.batches {
				passed += len(batch)
			}
			require.Equal(t, c.passed, passed)
			if c.lost == "" {
				require.NoError(t, context.Cause(ctx))
			} else {
				require.ErrorContains(t, context.Cause(ctx), c.lost)
			}
		})
	}
}

func TestFollowGroupAfterEnd(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		l := open(t, embedded(t.TempDir()))
		_, err := l.Append(t.Context(), confirmOf("flink", "a"))
		require.NoError(t, err)
		f := &groupFollower{log: l, lastSequence: 9, lastTime: time.Now(), subjects: []string{journal.Subjects("flink")}}
		err = f.readFromConsumer(t.Context())
		require.ErrorContains(t, err, "it lags")
		_, isFinal := errors.AsType[*permanentError](err)
		require.False(t, isFinal, "a server that lags must end no term")

		virtual.Advance(time.Millisecond)
		_, err = l.Append(t.Context(), confirmOf("flink", "b"))
		require.NoError(t, err)
		err = f.readFromConsumer(t.Context())
		final, ok := errors.AsType[*permanentError](err)
		require.True(t, ok, err)
		require.ErrorIs(t, final.err, journal.ErrRestored)
	})
}

func TestExistingStreamIsNotChanged(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		js, opts := external(t)
		quiet := slog.New(slog.DiscardHandler)
		existing := Options{URL: opts.URL, Existing: true, Logger: quiet}
		_, err := Open(bounded(t, 30*time.Second), existing)
		require.ErrorIs(t, err, jetstream.ErrStreamNotFound)
		require.ErrorContains(t, err, "start a journald first")
		_, err = js.Stream(t.Context(), Name)
		require.ErrorIs(t, err, jetstream.ErrStreamNotFound, "none was made")

		open(t, opts)
		before, err := js.Stream(t.Context(), Name)
		require.NoError(t, err)
		l := open(t, existing)
		acks, err := l.Append(bounded(t, 10*time.Second), confirms("a", 3)...)
		require.NoError(t, err)
		require.EqualValues(t, 3, acks[2].Sequence)
		require.Equal(t, before.CachedInfo().Config, l.stream.CachedInfo().Config)

		weak := before.CachedInfo().Config
		weak.Duplicates = time.Second
		_, err = js.UpdateStream(t.Context(), weak)
		require.NoError(t, err)
		_, err = Open(bounded(t, 10*time.Second), existing)
		require.ErrorContains(t, err, "duplicate_window")
	})
}

// An append without permission fails at once, and is not repeated.
func TestAppendWithoutPermission(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		_, url := natsenv.Server(t, func(o *server.Options) {
			o.Users = []*server.User{{Username: "all", Password: "x"}, {Username: "reader", Password: "x", Permissions: &server.Permissions{
				Publish: &server.SubjectPermission{Deny: []string{subjects}},
			}}}
		})
		address := natsenv.Address(url)
		all := open(t, Options{URL: "nats://all:x@" + address, MaxBytes: 64 << 20})
		reader := open(t, Options{URL: "nats://reader:x@" + address, Existing: true})
		for _, events := range [][]journal.Event{{confirm("a")}, confirms("b", 3)} {
			_, err := reader.Append(bounded(t, 30*time.Second), events...)
			require.ErrorIs(t, err, nats.ErrPermissionViolation)
			require.ErrorContains(t, err, "the NATS user may not do this")
		}
		_, err := all.Append(bounded(t, 10*time.Second), confirmOf("flink", "c"))
		require.NoError(t, err)
		followGroup(t, reader, "flink").requireIDs("c", "current")
	})
}
