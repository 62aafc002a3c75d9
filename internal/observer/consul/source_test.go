package consul_test

import (
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/observer/consul"
	"github.com/leadership-journal/journald/internal/observer/keys"
)

func source(t *testing.T, address string) *keys.Source {
	t.Helper()
	s, err := consul.NewSource(consul.Options{Servers: []string{"http://" + address}}, "/apps/", "", slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	return s
}

func TestInvalidServer(t *testing.T) {
	_, err := consul.NewSource(consul.Options{Servers: []string{"user:secret@consul:8500"}}, "", "", nil)
	require.Error(t, err)
	require.NotContains(t, err.Error(), "secret")
}
