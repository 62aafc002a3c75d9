package main

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
)

func TestExportDataChecksRedact(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	serve(t, "--data", data).end(cli.ErrTerminated)
	r := call(t.Context(), "", nil, "export", "--data", data, "--redact", "actor")
	require.Equal(t, cli.ExitUsage, r.code)
	require.Contains(t, r.err, `--redact "actor" can't be redacted`)
	require.Empty(t, r.out)
	require.Zero(t, call(t.Context(), "", nil, "export", "--data", data, "--redact", "address").code)
}
