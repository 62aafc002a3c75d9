package client

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// grantRecord returns the record of a grant at a Unix time.
func grantRecord(sequence uint64, second int64) journal.Record {
	return journal.Record{Sequence: sequence, Time: time.Unix(second, 0).UTC(), Event: journal.Event{
		ID: fmt.Sprint(sequence), Source: "candidate/jm-1", Group: "flink", Component: "rest",
		Data: &journal.Grant{Candidate: "jm-1", Session: fmt.Sprintf("S%d", sequence)},
	}}
}

// While the view catches up it is older than the candidate's own knowledge may
// be.
func TestFollowWaitsUntilTheViewHasCaughtUp(t *testing.T) {
	g := newGroupView("flink")
	standings := make(chan Standing, 10)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	require.NoError(t, g.apply([]journal.Record{grantRecord(1, 1)}, false))
	go func() { ended <- g.follow(ctx, "jm-1", func(s Standing) error { standings <- s; return nil }) }()
	require.NoError(t, g.apply([]journal.Record{grantRecord(2, 2)}, false))
	require.NoError(t, g.apply([]journal.Record{grantRecord(3, 3)}, false))
	require.NoError(t, g.apply(nil, true))
	require.EqualValues(t, 3, (<-standings).Sequence)
	require.NoError(t, g.apply([]journal.Record{grantRecord(4, 4)}, true))
	require.EqualValues(t, 4, (<-standings).Sequence)
	require.Empty(t, standings)
	cancel()
	require.ErrorIs(t, <-ended, context.Canceled)
}

func TestFollowEndsTheTimeToStandBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, standings := newGroupView("flink"), make(chan Standing)
		for i, data := range []journal.Data{
			&journal.Join{Candidate: "jm-1", Incarnation: "1", Components: []string{"rest"}},
			&journal.Join{Candidate: "jm-2", Incarnation: "1", Components: []string{"rest"}},
			&journal.Exclude{Candidate: "jm-1", Order: journal.Order{Actor: "ada", Reason: "upgrade"}},
		} {
			e := journal.Event{ID: fmt.Sprint(i), Source: journal.SourceOf(data), Group: "flink", Data: data}
			require.NoError(t, g.apply([]journal.Record{{Sequence: uint64(i + 1), Time: time.Unix(1000, 0), Event: e}}, true))
		}
		began := time.Now()
		go func() { _ = g.follow(t.Context(), "jm-1", func(s Standing) error { standings <- s; return nil }) }()
		require.NotEmpty(t, (<-standings).StandBack)
		require.Empty(t, (<-standings).StandBack)
		require.Equal(t, 30*time.Second, time.Since(began))
	})
}

func TestVerdictsExpire(t *testing.T) {
	g := newGroupView("flink")
	minute := int64(time.Minute / time.Second)
	for n := range 100 {
		require.NoError(t, g.apply([]journal.Record{grantRecord(uint64(n+1), int64(n)*minute)}, true))
	}
	for sequence := uint64(95); sequence <= 100; sequence++ {
		ack, err := g.waitVerdict(t.Context(), sequence)
		require.NoError(t, err)
		require.Equal(t, Ack{Sequence: sequence, Verdict: view.Applied}, ack)
	}
	ack, err := g.waitVerdict(t.Context(), 1)
	require.NoError(t, err)
	require.Empty(t, ack.Verdict)
	require.Contains(t, ack.Reason, "too long ago")
	require.Less(t, len(g.verdicts), 15)
}

func TestWaitingCallsEndWithTheView(t *testing.T) {
	g := newGroupView("flink")
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	_, err := g.waitVerdict(ctx, 7)
	require.ErrorIs(t, err, context.DeadlineExceeded)
	require.ErrorContains(t, err, "record 7 is stored, but its verdict is not known")

	failure := errors.New("the log has failed")
	ended := make(chan error, 2)
	go func() { _, err := g.waitVerdict(t.Context(), 7); ended <- err }()
	go func() { ended <- g.follow(t.Context(), "jm-1", nil) }()
	g.fail(failure)
	require.Equal(t, failure, <-ended)
	require.Equal(t, failure, <-ended)
}
