package projector_test

import (
	"errors"
	"log/slog"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv/virtual"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/view"
)

func TestNewRulesWaitForAllInstances(t *testing.T) {
	virtual.Test(t, func(t *testing.T) {
		l := openLog(t)
		_, err := l.Append(t.Context(), journal.Event{ID: "1", Source: "projector/old", Data: &journal.Takeover{Instance: "old", Rules: 2}})
		require.NoError(t, err)

		var common atomic.Int32
		common.Store(2)
		p, err := projector.New(projector.Config{
			Instance: "new", Log: l, Lease: l.NewLease(5 * time.Second), Logger: slog.New(slog.DiscardHandler),
			Connect:     func(string, journal.Target) (projector.Target, error) { return nil, errors.New("no targets") },
			CommonRules: func() int { return int(common.Load()) },
		})
		require.NoError(t, err)
		r := run(t, p)

		r.waitActive(t)
		r.Read(func(v *view.View) { require.Equal(t, 2, v.Rules()) })
		common.Store(view.Rules)
		r.waitUntil(t, "the new rules have begun", func(v *view.View) bool { return v.Rules() == view.Rules })
		r.waitActive(t)
	})
}
