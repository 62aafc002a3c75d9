//go:build !race

package main

import (
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
)

// A replay reads no further than its range.
func TestReplayStopsAtTheEndOfItsRange(t *testing.T) {
	t.Parallel()
	l := newTestJournal(t)
	text, err := os.ReadFile(l.file(l.records, l.key))
	require.NoError(t, err)
	lines := bytes.SplitAfter(text, []byte("\n"))
	file := filepath.Join(t.TempDir(), "incomplete.jsonl")
	require.NoError(t, os.WriteFile(file, bytes.Join(lines[:1200], nil), 0o600))
	require.Zero(t, call(t.Context(), "", nil, "replay", "--summary", "--file", file, "--to", "seq:100").code)
	require.Equal(t, cli.ExitNegative, call(t.Context(), "", nil, "replay", "--summary", "--file", file).code)
}
