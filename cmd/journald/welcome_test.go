package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-json-experiment/json/jsontext"
	"github.com/stretchr/testify/require"
)

func TestLogInJSONHasNoOtherLines(t *testing.T) {
	s := serve(t, "--data", t.TempDir(), "--log-format", "json")
	require.Contains(t, s.log.String(), s.url)
	for line := range strings.Lines(s.log.String()) {
		require.True(t, jsontext.Value(line).IsValid(), line)
	}
}

func TestConfiguredServerSuggestsNoExampleEvents(t *testing.T) {
	file := filepath.Join(t.TempDir(), "journald.yaml")
	require.NoError(t, os.WriteFile(file, []byte("groups: [{name: shop}]"), 0o600))
	s := serve(t, "--data", t.TempDir(), "--config", file)
	require.Contains(t, s.log.String(), " get leaders")
	require.NotContains(t, s.log.String(), "demo/web")
}
