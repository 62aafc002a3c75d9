package k8s_test

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/adapters/k8s"
)

// writtenAt is the time of each client's clock.
func writtenAt() time.Time { return time.Date(2026, 3, 1, 12, 0, 0, 123456000, time.UTC) }

func newClient(tb testing.TB, config *rest.Config) *k8s.Client {
	tb.Helper()
	c, err := k8s.NewClient(config, k8s.Options{Now: writtenAt, Logger: slog.New(slog.NewTextHandler(tb.Output(), nil))})
	require.NoError(tb, err)
	return c
}
