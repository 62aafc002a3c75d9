package service

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/history"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/view"
)

// fullDisk is a journal that doesn't answer appends while its disk is full.
type fullDisk struct {
	history.Log
	Meter
	full bool
}

func (l *fullDisk) Append(ctx context.Context, _ ...journal.Event) ([]journal.Ack, error) {
	if l.full {
		<-ctx.Done()
	}
	return nil, ctx.Err()
}

func (*fullDisk) Appended(time.Duration) {}

// A journal that can be read but not written has an outage.
func TestAppendOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := &fullDisk{full: true}
		fold, err := projector.New(projector.Config{
			Instance: "test", Log: log, Lease: struct{ projector.Lease }{}, Logger: slog.New(slog.DiscardHandler),
			Connect: func(string, journal.Target) (projector.Target, error) { return nil, errors.ErrUnsupported },
		})
		require.NoError(t, err)
		s := New(t.Context(), Options{Log: log, Meter: log, Projector: fold})
		require.Zero(t, s.AppendsFailSince())

		gone, cancel := context.WithCancel(t.Context())
		cancel()
		_, err = s.storeEvents(gone, nil)
		require.ErrorIs(t, err, context.Canceled)
		require.Zero(t, s.AppendsFailSince(), "a canceled request is no outage")

		began := time.Now()
		for range 2 {
			_, err = s.storeEvents(t.Context(), nil)
			require.ErrorIs(t, err, context.DeadlineExceeded)
			require.Equal(t, began, s.AppendsFailSince())
		}
		<-time.After(outageShownFor)
		require.Zero(t, s.AppendsFailSince(), "nothing has failed lately")

		_, err = s.storeEvents(t.Context(), nil)
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.NotZero(t, s.AppendsFailSince())
		log.full = false
		_, err = s.storeEvents(t.Context(), nil)
		require.NoError(t, err)
		require.Zero(t, s.AppendsFailSince())
	})
}

// A new group gets its targets from the policy record that follows its first
// event. Until then isPublished must be false.
func TestNotPublishedBeforeTargetsAreKnown(t *testing.T) {
	v := view.New()
	fold := func(data journal.Data) *journal.Event {
		component := "web"
		if _, ok := data.(*journal.Policy); ok {
			component = ""
		}
		r := journal.Record{Sequence: v.Sequence() + 1, Time: time.Unix(1, 0), Event: journal.Event{
			ID: fmt.Sprint(v.Sequence()), Source: "operator/alice", Group: "g", Component: component, Data: data,
		}}
		require.Equal(t, view.Applied, v.Apply(&r).Verdict)
		return &r.Event
	}
	fold(&journal.Grant{Candidate: "x", Session: "S1"})
	confirmed := fold(&journal.Confirm{Candidate: "x", Session: "S1", Address: "http://x", Attempt: 1})
	require.False(t, isPublished(v, confirmed))
	order := journal.Order{Actor: "alice", Reason: "test"}
	fold(&journal.Policy{Order: order, Policy: policy.Default(), Targets: &[]journal.Target{}})
	require.True(t, isPublished(v, confirmed))
	fold(&journal.Policy{Order: order, Policy: policy.Default(), Targets: &[]journal.Target{{Name: "cm", Kind: "test"}}})
	require.False(t, isPublished(v, confirmed))
}
