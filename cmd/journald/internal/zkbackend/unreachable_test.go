package zkbackend

import (
	"log/slog"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnreachableServers(t *testing.T) {
	_, err := New([]string{"127.0.0.1:1"}, slog.New(slog.DiscardHandler))
	require.ErrorIs(t, err, ErrUnreachable)
	_, err = New([]string{"nowhere:none"}, slog.New(slog.DiscardHandler))
	require.ErrorContains(t, err, "port")
	require.NotErrorIs(t, err, ErrUnreachable)
}
