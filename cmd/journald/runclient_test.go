package main

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/client"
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
