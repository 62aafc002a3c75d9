package consul_test

import (
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/observer/consul"
	"github.com/leadership-journal/journald/internal/observer/keys"
)

func source(tb testing.TB, address string) *keys.Source {
	tb.Helper()
	s, err := consul.NewSource(consul.Options{Servers: []string{"http://" + address}}, "/apps/", "", slog.New(slog.DiscardHandler))
	require.NoError(tb, err)
	return s
}

func TestInvalidServer(t *testing.T) {
	_, err := consul.NewSource(consul.Options{Servers: []string{"user:secret@consul:8500"}}, "", "", nil)
	require.Error(t, err)
	require.NotContains(t, err.Error(), "secret")
}
