package run

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/lib/bootclock"
	"github.com/leadership-journal/journald/internal/lib/errtext"
	"github.com/leadership-journal/journald/internal/lib/witness"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/view"
)

// wrappedClient stores what the clients of `journald run` pass on.
type wrappedClient struct {
	client.Client
	stored       []journal.Data
	refusesJoins bool
}

func (c *wrappedClient) Append(_ context.Context, events ...journal.Event) (acks []client.Ack, _ error) {
	for _, e := range events {
		c.stored = append(c.stored, e.Data)
		ack := client.Ack{Sequence: uint64(len(c.stored)), Verdict: view.Applied}
		if c.refusesJoins && e.Data.Kind() == "join" {
			ack.Verdict = view.Stale
		}
		acks = append(acks, ack)
	}
	return acks, nil
}

func (*wrappedClient) Follow(_ context.Context, _ string, notify func(client.Standing) error) error {
	return notify(client.Standing{Terms: []client.Term{{Component: "web", Session: "crashed"}}})
}

func wrapClient(t *testing.T) (*wrappedClient, *managedClient, *leaseClient) {
	inner, o := &wrappedClient{}, &runCommand{component: "web", isJob: true, cause: func() error { return nil }}
	mayJoin, hasWon := context.WithCancel(t.Context())
	return inner, &managedClient{runClient: o.newClient(inner, "1")},
		&leaseClient{runClient: o.newClient(inner, "1"), mayJoin: mayJoin, hasWon: hasWon}
}

func appendBatch(t *testing.T, c client.Client, batch ...journal.Data) []client.Ack {
	t.Helper()
	var events []journal.Event
	for _, data := range batch {
		events = append(events, journal.Event{Data: data})
	}
	acks, err := c.Append(t.Context(), events...)
	require.NoError(t, err)
	require.Len(t, acks, len(events))
	return acks
}

func TestRunClientsTakeAnEmptyBatch(t *testing.T) {
	_, managed, lease := wrapClient(t)
	appendBatch(t, managed)
	appendBatch(t, lease)
}

func TestRunClientAmendsEachEventOfABatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		inner, c, _ := wrapClient(t)
		join, release, leave := &journal.Join{}, &journal.Release{}, &journal.Leave{}
		appendBatch(t, c, &journal.Health{}, join, &journal.Confirm{})
		require.True(t, join.Job)
		require.True(t, join.Defers)
		require.True(t, c.run.turn.isStarting)
		require.NoError(t, c.awaitJoin(t.Context()))

		c.run.jobOutcome.Store(new(errtext.Outcome("exit 3")))
		appendBatch(t, c, &journal.Ready{}, release, leave)
		require.Equal(t, "exit 3", release.Reason)
		require.Equal(t, "exit 3", leave.Reason)
		require.False(t, c.run.turn.isStarting)

		var isRefused bool
		inner.refusesJoins, c.refuse = true, func() { isRefused = true }
		appendBatch(t, c, &journal.Health{}, join)
		require.True(t, isRefused)
	})
}

func TestJobSaysWhetherItHasStarted(t *testing.T) {
	_, c, _ := wrapClient(t)
	release := func() string {
		d := &journal.Release{Reason: "lost"}
		appendBatch(t, c, d)
		return d.Reason
	}
	require.Equal(t, "lost", release())
	appendBatch(t, c, &journal.Confirm{})
	require.Equal(t, journal.NotStarted+": its term had ended", release())
	c.run.turn.hasStarted = true
	require.Equal(t, "lost", release())
}

func TestJobRetriesItsEventsUnchanged(t *testing.T) {
	_, c, _ := wrapClient(t)
	c.run.oncePer = time.Hour
	join, release := &journal.Join{}, &journal.Release{Reason: "lost"}
	appendBatch(t, c, join, release)
	waited := join.Waited
	c.run.ticked, c.run.cause = -time.Minute, func() error { return cli.ErrTerminated }
	appendBatch(t, c, join, release)
	require.Equal(t, waited, join.Waited)
	require.Equal(t, "lost", release.Reason)
}

func TestJobDoesNotStartAfterACheckHasFailedDuringItsWait(t *testing.T) {
	_, c, _ := wrapClient(t)
	ctx, end := context.WithCancelCause(t.Context())
	c.run.end, c.run.cause = end, func() error { return context.Cause(ctx) }
	appendBatch(t, c, &journal.Health{Check: "a", Status: "fail"}, &journal.Health{Check: "a", Status: "pass"})
	require.NoError(t, c.run.startTurn())
	appendBatch(t, c, &journal.Health{Check: "a", Status: "fail"}, &journal.Health{Check: "b", Status: "pass"})
	require.ErrorIs(t, c.run.startTurn(), errUnfit)
}

func TestJobStatesItsAgeAgainAfterASlowJoin(t *testing.T) {
	_, c, _ := wrapClient(t)
	c.run.oncePer, c.run.ticked = time.Hour, bootclock.Now()-time.Minute
	for _, want := range []bool{true, false} {
		var isRefused bool
		c = &managedClient{runClient: c.runClient, redatings: c.run.redatings.Load(), refuse: func() { isRefused = true }}
		now, join := time.Now(), &journal.Join{}
		c.joinSent.Store(new(now.Add(-maxJoinDelay - time.Second)))
		c.joinSeen.Store(&now)
		appendBatch(t, c, join)
		require.GreaterOrEqual(t, time.Duration(join.Waited), time.Minute)
		for range 2 { // a retry gets the same answer
			_, err := c.Append(t.Context(), journal.Event{Data: &journal.Confirm{}})
			require.Equal(t, want, err != nil)
		}
		require.Equal(t, want, isRefused)
		require.Equal(t, !want, c.run.turn.hasConfirmed)
	}
}

func TestRunClientFindsTheGrantOfABatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		inner, _, c := wrapClient(t)
		c.run.predecessor.Store(&witness.Holding{Candidate: "a", Ended: &witness.Proof{Reason: "killed"}})
		acks := appendBatch(t, c, &journal.Health{}, &journal.Join{}, &journal.Grant{Session: "own", Follows: journal.AnySession})
		require.Contains(t, inner.stored, &journal.Revoke{Session: "crashed", Candidate: "a", Reason: "killed"})
		require.Equal(t, &journal.Grant{Session: "own", Follows: "crashed"}, inner.stored[acks[2].Sequence-1])
	})
}

func TestRunClientOfAnEndedStandbyAnswersEachEvent(t *testing.T) {
	inner, _, c := wrapClient(t)
	c.run.cause = func() error { return context.Canceled }
	c.hasWon()
	appendBatch(t, c, &journal.Join{}, &journal.Health{})
	require.Empty(t, inner.stored)
}
