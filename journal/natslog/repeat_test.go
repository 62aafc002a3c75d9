package natslog

import (
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

func sentConfirm(t *testing.T, id, group, principal string) journal.Event {
	e := confirm(id)
	e.Group = group
	require.NoError(t, e.SetAttribute(journal.PrincipalAttribute, principal))
	return e
}

func TestIDsAreScoped(t *testing.T) {
	testOneAndThreeNodes(t, func(t *testing.T, l *Log) {
		ctx := bounded(t, time.Minute)
		expect := func(want []journal.Ack, events ...journal.Event) {
			t.Helper()
			acks, err := l.Append(ctx, events...)
			require.NoError(t, err)
			require.Equal(t, want, acks)
		}
		// A released version has stored the first event.
		first := sentConfirm(t, "1", "a", "token:a")
		raw, err := first.Encode()
		require.NoError(t, err)
		_, err = l.js.Publish(ctx, first.Subject(), raw, jetstream.WithMsgID("candidate/jm-1|1"))
		require.NoError(t, err)

		otherGroup, otherSender := sentConfirm(t, "1", "b", "token:a"), sentConfirm(t, "1", "a", "token:b")
		expect([]journal.Ack{{Sequence: 2}, {Sequence: 3}}, otherGroup, confirm("2"))
		expect([]journal.Ack{{Sequence: 4}}, otherSender)
		expect([]journal.Ack{{Sequence: 5}, {Sequence: 6}}, sentConfirm(t, "3", "a", "token:a"), sentConfirm(t, "3", "b", "token:a"))

		changed := sentConfirm(t, "1", "b", "token:a")
		changed.Data.(*journal.Confirm).Address = "http://elsewhere"
		for _, forget := range []func(*Log){func(*Log) {}, forgetIDs} {
			for sequence, e := range map[uint64]journal.Event{1: first, 2: otherGroup, 4: otherSender} {
				forget(l)
				e.Time = e.Time.Add(time.Second)
				expect([]journal.Ack{{Sequence: sequence, Duplicate: true}}, e)
			}
			forget(l)
			_, err = l.Append(ctx, confirm("unsent"), changed)
			require.ErrorIs(t, err, journal.ErrIDReused)
		}
		changed.ID, otherGroup.ID = "4", "4"
		_, err = l.Append(ctx, otherGroup, changed)
		require.ErrorIs(t, err, journal.ErrIDReused)
		expect([]journal.Ack{{Sequence: 7}}, confirm("unsent"))

		// A released version recognizes the retry of an event that this one has stored.
		ack, err := l.js.Publish(ctx, first.Subject(), raw, jetstream.WithMsgID("candidate/jm-1|unsent"))
		require.NoError(t, err)
		require.True(t, ack.Duplicate)
	})
}

func TestNewIDTakesOneRequest(t *testing.T) {
	l := open(t, embedded(t.TempDir()))
	before := l.nc.Stats().OutMsgs
	_, err := l.Append(bounded(t, time.Minute), sentConfirm(t, "1", "a", "token:a"))
	require.NoError(t, err)
	require.Equal(t, before+1, l.nc.Stats().OutMsgs)
}

// Another instance has stored an event under its scoped id, and the server has
// forgotten the other event with the plain id since.
func TestScopedIDOutlastsThePlainOne(t *testing.T) {
	l := open(t, embedded(t.TempDir()))
	ctx := bounded(t, time.Minute)
	e := sentConfirm(t, "1", "b", "token:b")
	raw, err := e.Encode()
	require.NoError(t, err)
	_, err = l.js.Publish(ctx, e.Subject(), raw, jetstream.WithMsgID(scopedID(&e)))
	require.NoError(t, err)
	follow(t, l, 1, 1)

	acks, err := l.Append(ctx, e)
	require.NoError(t, err)
	require.Equal(t, []journal.Ack{{Sequence: 1, Duplicate: true}}, acks)
}

func TestReadBackTakesNoRecordOfAnotherSender(t *testing.T) {
	l := open(t, embedded(t.TempDir()))
	ctx := bounded(t, time.Minute)
	_, err := l.Append(ctx, sentConfirm(t, "1", "a", "token:a"))
	require.NoError(t, err)

	for _, find := range []func(*appendRequest) error{
		func(r *appendRequest) error { return l.readBack([]*appendRequest{r}) },
		func(r *appendRequest) error { return l.commitRequest(r) },
	} {
		r, err := newAppendRequest(ctx, []journal.Event{sentConfirm(t, "1", "a", "token:b")})
		require.NoError(t, err)
		r.outcomeUnknown = true
		require.NoError(t, find(r))
		require.NoError(t, l.checkRepeats(ctx, r))
		require.Len(t, r.pendingMessages(), 1)
	}
}
