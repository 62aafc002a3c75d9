package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
)

func otherPolicy(t *testing.T, text string) string {
	t.Helper()
	name := filepath.Join(t.TempDir(), "other.yaml")
	require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	return name
}

func TestWhatifInvalidPolicy(t *testing.T) {
	t.Parallel()
	l := newTestJournal(t)
	file := l.file(l.records, nil)
	for text, says := range map[string]string{
		"confirmWihtin: 1s\n":           "confirmWithin",
		"confirmWithin: soon\n":         "confirmWithin",
		"health: {maxYields: -1}\n":     "maxYields",
		"election: [\n":                 "other.yaml",
		"lease: {renewEvery: 16s}\n":    "lease",
		"policy: {confirmWithin: 1s}\n": "policy",
	} {
		r := call(t.Context(), "", nil, "whatif", "--policy", otherPolicy(t, text), "--file", file)
		require.Equal(t, cli.ExitUsage, r.code, "%s: %s", text, r.out+r.err)
		require.Contains(t, r.err, says)
	}
	require.Equal(t, cli.ExitUsage, call(t.Context(), "", nil, "whatif", "--file", file).code)
	require.Equal(t, cli.ExitUsage, call(t.Context(), "", nil, "whatif", "--policy", "nowhere.yaml", "--file", file).code)
	valid := otherPolicy(t, "confirmWithin: 1s\n")
	require.Equal(t, cli.ExitUsage, call(t.Context(), "", nil, "whatif", "shop/web", "--policy", valid, "--file", file).code)
}
