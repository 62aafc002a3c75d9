package natslog

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"
	"github.com/synadia-io/orbit.go/jetstreamext"

	"github.com/leadership-journal/journald/internal/nats/natsconn"
	"github.com/leadership-journal/journald/journal"
)

// forgetIDs clears the ids that the log remembers, as a restart does. The
// server still knows them.
func forgetIDs(l *Log) {
	l.queue.mu.Lock()
	defer l.queue.mu.Unlock()
	l.queue.recentlyStored = newRecentIDs()
}

func TestAppendOfNothing(t *testing.T) {
	l := open(t, embedded(t.TempDir()))
	acks, err := l.Append(t.Context())
	require.NoError(t, err)
	require.Empty(t, acks)
}

func TestDuplicatesNameFirstRecord(t *testing.T) {
	testOneAndThreeNodes(t, func(t *testing.T, l *Log) {
		ctx := bounded(t, time.Minute)
		_, err := l.Append(ctx, confirm("a"), confirm("b"))
		require.NoError(t, err)

		acks, err := l.Append(ctx, confirm("b"))
		require.NoError(t, err)
		require.Equal(t, []journal.Ack{{Sequence: 2, Duplicate: true}}, acks)

		// stored ids, a new one, and a repeated one in one call
		acks, err = l.Append(ctx, confirm("b"), confirm("c"), confirm("a"), confirm("c"), confirm("d"))
		require.NoError(t, err)
		require.Equal(t, []journal.Ack{
			{Sequence: 2, Duplicate: true}, {Sequence: 3}, {Sequence: 1, Duplicate: true}, {Sequence: 3, Duplicate: true}, {Sequence: 4},
		}, acks)
		require.Len(t, readAll(t, l), 4)
	})
}

// The log does not know the ids that another process has stored: the server
// refuses the batch.
func TestDuplicatesOfAnotherProcess(t *testing.T) {
	testOneAndThreeNodes(t, func(t *testing.T, l *Log) {
		ctx := bounded(t, time.Minute)
		_, err := l.Append(ctx, confirms("a", 5)...)
		require.NoError(t, err)
		forgetIDs(l)

		acks, err := l.Append(ctx, confirm("a-3"))
		require.NoError(t, err)
		require.Equal(t, []journal.Ack{{Sequence: 4, Duplicate: true}}, acks)
		forgetIDs(l)

		acks, err = l.Append(ctx, confirm("x"), confirm("a-1"), confirm("y"), confirm("a-4"))
		require.NoError(t, err)
		require.Equal(t, []journal.Ack{{Sequence: 6}, {Sequence: 2, Duplicate: true}, {Sequence: 7}, {Sequence: 5, Duplicate: true}}, acks)

		// the same id under another component is another event
		moved := confirm("a-2")
		moved.Component = "dispatcher"
		_, err = l.Append(ctx, moved, confirm("z"))
		require.ErrorIs(t, err, journal.ErrIDReused)
		require.Len(t, readAll(t, l), 7)
	})
}

// Ids that a header would change stay different.
func TestIDsAreEscapedForHeaders(t *testing.T) {
	l := open(t, embedded(t.TempDir()))
	ids := []string{"a", "a ", " a", "a\n", "a\r", "a\r\n", "a%0D%0A", "a%20", "a\t", "ä", "a:b", "a\x00", "a\nNats-Msg-Id: b"}
	for i, id := range ids {
		acks, err := l.Append(bounded(t, 10*time.Second), confirm(id))
		require.NoError(t, err)
		require.Equal(t, []journal.Ack{{Sequence: uint64(i + 1)}}, acks, "%q", id)
	}
	for i, r := range readAll(t, l) {
		require.Equal(t, ids[i], r.Event.ID)
	}
}

// 256 callers append at once. Some events repeat those of other callers, some
// calls have several events, and some ids are only known to the server. Each
// event must be stored once, with correct acknowledgements.
func TestGroupCommit(t *testing.T) {
	testOneAndThreeNodes(t, func(t *testing.T, l *Log) {
		const callers, each = 256, 8
		ctx := bounded(t, time.Minute)
		_, err := l.Append(ctx, confirms("shared", 8)...)
		require.NoError(t, err)
		forgetIDs(l)

		var mu sync.Mutex
		acked := map[string][]journal.Ack{}
		var running sync.WaitGroup
		errs := make(chan error, callers*each)
		for c := range callers {
			running.Go(func() {
				for i := range each {
					events := []journal.Event{confirm(fmt.Sprintf("own-%d-%d", c, i))}
					switch i % 4 {
					case 1:
						events = []journal.Event{confirm(fmt.Sprintf("shared-%d", (c+i)%16))}
					case 2:
						events = append(events, confirm(fmt.Sprintf("also-%d-%d", c, i)), confirm(fmt.Sprintf("shared-%d", i)))
					}
					acks, err := l.Append(ctx, events...)
					if err != nil {
						errs <- err
						return
					}
					mu.Lock()
					for j, a := range acks {
						acked[events[j].ID] = append(acked[events[j].ID], a)
					}
					mu.Unlock()
				}
			})
		}
		running.Wait()
		require.Empty(t, errs)
		requireAcksCorrect(t, l, acked)
	})
}

// requireAcksCorrect checks that each event is stored once, that all of its
// acknowledgements name its sequence, and that at most one is not a duplicate.
func requireAcksCorrect(t *testing.T, l *Log, acked map[string][]journal.Ack) {
	t.Helper()
	at := map[string]uint64{}
	for _, r := range readAll(t, l) {
		require.NoError(t, r.Err)
		require.Zero(t, at[r.Event.ID], "%s is stored twice", r.Event.ID)
		at[r.Event.ID] = r.Sequence
	}
	for id, acks := range acked {
		require.NotZero(t, at[id], "%s is acknowledged and lost", id)
		first := 0
		for _, a := range acks {
			require.Equal(t, at[id], a.Sequence, id)
			if !a.Duplicate {
				first++
			}
		}
		require.LessOrEqual(t, first, 1, id)
	}
}

// Calls that arrive during a commit share the next one.
func TestCallersShareCommits(t *testing.T) {
	t.Parallel()
	l := open(t, embedded(t.TempDir()))
	ctx := bounded(t, time.Minute)
	started, proceed := make(chan struct{}), make(chan struct{})
	var sizes []int
	commit := func(batch []*appendRequest) {
		sizes = append(sizes, len(batch))
		if len(sizes) == 1 {
			close(started)
			<-proceed
		}
		l.commit(batch)
	}
	var requests []*appendRequest
	for i := range 256 {
		r, err := newAppendRequest(ctx, []journal.Event{confirm(fmt.Sprint(i))})
		require.NoError(t, err)
		require.NoError(t, l.queue.add(r, commit))
		requests = append(requests, r)
		if i == 0 {
			<-started
		}
	}
	close(proceed)
	for i, r := range requests {
		<-r.done
		require.NoError(t, r.err)
		require.Equal(t, []journal.Ack{{Sequence: uint64(i + 1)}}, r.acks(), "in the order of the calls")
	}
	l.queue.sender.Wait()
	require.Equal(t, []int{1, 255}, sizes)
}

// On a single server a few requests are sent one by one. If one of them needs
// an atomic batch, the others join it.
func TestFewRequestsShareBatch(t *testing.T) {
	t.Parallel()
	l := open(t, embedded(t.TempDir()))
	for name, callers := range map[string][]int{"separate": {1, 1, 1}, "together": {1, 2, 1, 3}} {
		var requests []*appendRequest
		for i, events := range callers {
			r, err := newAppendRequest(t.Context(), confirms(fmt.Sprint(name, i), events))
			require.NoError(t, err)
			requests = append(requests, r)
		}
		l.commit(requests)
		batches := map[string]bool{}
		for _, r := range requests {
			require.NoError(t, r.err)
			for _, it := range r.messages {
				stored, err := l.getMessage(t.Context(), it.ack.Sequence)
				require.NoError(t, err)
				batches[stored.Header.Get(jetstreamext.BatchIDHeader)] = true
			}
		}
		require.Len(t, batches, 1, name)
		require.Equal(t, name == "separate", batches[""])
	}
}

func TestCancelBeforeSend(t *testing.T) {
	t.Parallel()
	l := open(t, embedded(t.TempDir()))
	started, proceed := make(chan struct{}), make(chan struct{})
	first, err := newAppendRequest(t.Context(), []journal.Event{confirm("first")})
	require.NoError(t, err)
	require.NoError(t, l.queue.add(first, func(batch []*appendRequest) {
		if batch[0] == first {
			close(started)
			<-proceed
		}
		l.commit(batch)
	}))
	<-started
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_, err = l.Append(ctx, confirm("second"))
	require.ErrorIs(t, err, context.Canceled)
	require.ErrorContains(t, err, "nothing was sent")
	close(proceed)
	<-first.done
	_, err = l.Append(bounded(t, 10*time.Second), confirm("third"))
	require.NoError(t, err)
	records := readAll(t, l)
	require.Len(t, records, 2)
	require.Equal(t, "third", records[1].Event.ID)
}

func TestFullJournal(t *testing.T) {
	testOneAndThreeNodes(t, func(t *testing.T, l *Log) {
		ctx := bounded(t, time.Minute)
		cfg := l.stream.CachedInfo().Config
		cfg.MaxBytes = 64 << 10
		_, err := l.js.UpdateStream(ctx, cfg)
		require.NoError(t, err)

		n := 0
		for ; err == nil; n++ {
			_, err = l.Append(ctx, confirms(fmt.Sprint("a", n), 20)...)
		}
		require.ErrorIs(t, err, journal.ErrFull)
		before := readAll(t, l)
		require.Zero(t, len(before)%20, "all or nothing")
		for err = nil; err == nil; n++ {
			_, err = l.Append(ctx, confirm(fmt.Sprint("b", n)))
		}
		require.ErrorIs(t, err, journal.ErrFull)
		require.Equal(t, before, readAll(t, l)[:len(before)], "nothing is dropped")

		info, err := l.Info(ctx)
		require.NoError(t, err)
		require.EqualValues(t, 64<<10, info.MaxBytes)
		require.Greater(t, float64(info.Bytes), 0.9*(64<<10))

		cfg.MaxBytes = 128 << 10
		_, err = l.js.UpdateStream(ctx, cfg)
		require.NoError(t, err)
		_, err = l.Append(ctx, confirm("fits again"))
		require.NoError(t, err)
	})
}

// If one request of a commit does not fit into the journal, the others are
// stored.
func TestRefusedRequestInCommit(t *testing.T) {
	l := open(t, embedded(t.TempDir()))
	ctx := bounded(t, time.Minute)
	cfg := l.stream.CachedInfo().Config
	cfg.MaxBytes = 64 << 10
	_, err := l.js.UpdateStream(ctx, cfg)
	require.NoError(t, err)
	large := confirm("large")
	large.Data.(*journal.Confirm).Address = strings.Repeat("x", 65_000)
	var batch []*appendRequest
	for _, e := range []journal.Event{confirm("a"), large, confirm("b")} {
		r, err := newAppendRequest(ctx, []journal.Event{e})
		require.NoError(t, err)
		batch = append(batch, r)
	}
	l.commit(batch)
	require.NoError(t, batch[0].err)
	require.ErrorIs(t, batch[1].err, journal.ErrFull)
	require.NoError(t, batch[2].err)
	require.Len(t, readAll(t, l), 2)
}

func TestAppendAfterClose(t *testing.T) {
	l := open(t, embedded(t.TempDir()))
	closeLog(t, l)
	closeLog(t, l)
	_, err := l.Append(bounded(t, 10*time.Second), confirm("a"))
	require.ErrorIs(t, err, errClosed)
	err = l.Follow(bounded(t, 10*time.Second), 1, func([]journal.Record) error { return nil })
	require.Error(t, err)
}

// Messages that others publish to NATS directly are in the journal unchanged.
func TestForeignMessages(t *testing.T) {
	testOneAndThreeNodes(t, func(t *testing.T, l *Log) {
		ctx := bounded(t, time.Minute)
		valid := confirm("foreign")
		text, err := valid.Encode()
		require.NoError(t, err)
		foreign := []*nats.Msg{
			{Subject: valid.Subject(), Data: text},
			{Subject: "leadership.flink.dispatcher.confirm", Data: text},
			{Subject: "leadership.x", Data: []byte("{")},
			{Subject: "leadership.a.b.c.d", Data: nil},
			{Subject: "leadership.big", Data: []byte(strings.Repeat("x", journal.MaxSize+1))},
		}
		for _, m := range foreign {
			_, err := l.JetStream().PublishMsg(ctx, m)
			require.NoError(t, err)
		}
		_, err = l.JetStream().PublishMsg(ctx, &nats.Msg{Subject: "leadership.big", Data: make([]byte, maxMessageSize+1)})
		code, _ := natsconn.Code(err)
		require.Equal(t, jetstream.JSErrCodeStreamMessageExceedsMaximum, code)
		_, err = l.Append(ctx, confirm("ours"))
		require.NoError(t, err)

		records := follow(t, l, 1, 6)
		require.NoError(t, records[0].Err)
		require.Equal(t, valid, records[0].Event)
		for i := 1; i < 5; i++ {
			require.ErrorIs(t, records[i].Err, journal.ErrInvalid)
			require.Equal(t, foreign[i].Subject, records[i].Subject)
			require.Equal(t, string(foreign[i].Data), string(records[i].Raw))
		}
		require.Equal(t, "ours", records[5].Event.ID)
	})
}
