package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv/wait"
)

func TestLogInJSONHasNoOtherLines(t *testing.T) {
	s := serve(t, "--data", t.TempDir(), "--log-format", "json")
	require.Contains(t, s.log.String(), s.url)
	for line := range strings.Lines(s.log.String()) {
		require.True(t, jsontext.Value(line).IsValid(), line)
	}
}

func TestLogInJSONHasTheFatalError(t *testing.T) {
	data := t.TempDir()
	serve(t, "--data", data)
	r := call(t.Context(), "", nil, "serve", "--data", data, "--listen", "127.0.0.1:0", "--log-format", "json")
	require.Equal(t, exitConflict, r.code)

	var record map[string]string
	require.NoError(t, json.Unmarshal([]byte(r.err), &record), r.err)
	require.Equal(t, "ERROR", record["level"])
	require.Contains(t, record["error"], "in use by another process")
}

func TestAgentLogInJSON(t *testing.T) {
	t.Parallel()
	s := serve(t, "--config", managedConfig(t))
	file, log := agentFile(t, t.TempDir(), managedHooks+"log: {format: json}")
	replaced := s.startAgent(file)
	awaitLine(t, log, "lead")
	s.startAgent(file)
	r := <-replaced.ended
	replaced.ended <- r

	require.Equal(t, exitConflict, r.code)
	require.Contains(t, r.err, "another process has joined by this name")
	for line := range strings.Lines(r.err) {
		require.True(t, jsontext.Value(line).IsValid(), line)
	}
}

func TestConfiguredServerSuggestsNoExampleEvents(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "journald.yaml")
	require.NoError(t, os.WriteFile(file, []byte("groups: [{name: shop}]"), 0o600))
	s := serve(t, "--data", t.TempDir(), "--config", file)
	require.Contains(t, s.log.String(), " get leaders")
	require.NotContains(t, s.log.String(), "demo/web")
}

func TestStartWithoutTheConfigurationWarns(t *testing.T) {
	t.Parallel()
	const warning = "no longer managed"
	data := t.TempDir()
	s := serve(t, "--data", data, "--config", managedConfig(t))
	s.awaitText("/v1/groups/g", `"election":"managed"`)
	require.Zero(t, s.end(errTerminated))
	require.NotContains(t, s.log.String(), warning)

	s = serve(t, "--data", data)
	wait.Until(t, "the warning is logged", func() bool { return strings.Contains(s.log.String(), warning) })
}
