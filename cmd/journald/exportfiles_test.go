package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestExportDataChecksRedact(t *testing.T) {
	data := t.TempDir()
	serve(t, "--data", data).end(errTerminated)
	r := call(t.Context(), "", nil, "export", "--data", data, "--redact", "actor")
	require.Equal(t, exitUsage, r.code)
	require.Contains(t, r.err, `--redact "actor" can't be redacted`)
	require.Empty(t, r.out)
	require.Zero(t, call(t.Context(), "", nil, "export", "--data", data, "--redact", "address").code)
}
