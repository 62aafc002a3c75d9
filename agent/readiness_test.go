package agent

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/candidate"
	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// slowJournal takes a second to store the report that a leader is not ready.
type slowJournal struct{ *fakeJournal }

func (j slowJournal) Append(ctx context.Context, events ...journal.Event) ([]client.Ack, error) {
	for _, e := range events {
		if d, ok := e.Data.(*journal.Ready); ok && !d.Ready {
			sleep.For(ctx, time.Second)
		}
	}
	return j.fakeJournal.Append(ctx, events...)
}

func TestReadinessIsReportedInOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j, attempts := newFakeJournal(policy.Managed), 0
		a, err := New(Options{
			Config: candidate.Config{
				Client: slowJournal{j}, Name: "c", Components: []string{"web"}, Address: "http://c", Logger: slog.New(slog.DiscardHandler),
			},
			NoProbe:   true,
			OnRevoked: func(context.Context, Notice) error { return nil },
			OnGranted: func(context.Context, Notice) error {
				if attempts++; attempts == 1 {
					return errors.New("busy")
				}
				return nil
			},
		})
		require.NoError(t, err)
		ended := make(chan error)
		go func() { ended <- a.Run(t.Context()) }()
		t.Cleanup(func() { require.NoError(t, <-ended) })

		(&agentTest{fakeJournal: j}).grant(t)
		require.False(t, waitForEvent[*journal.Ready](t, j).Ready)
		require.True(t, waitForEvent[*journal.Ready](t, j).Ready)
	})
}
