package config_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestChangedPasswordNeedsRestart(t *testing.T) {
	before, err := load(t, "nats:\n  url: nats://journald:old@127.0.0.1:4222\n  maxBytes: 1GB\n")
	require.NoError(t, err)
	after, err := load(t, "nats:\n  url: nats://journald:new@127.0.0.1:4222\n  maxBytes: 1GB\n")
	require.NoError(t, err)
	require.Equal(t, []string{"nats.url"}, after.RestartKeys(before))
}
