package main

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestVersion(t *testing.T) {
	said := call(t.Context(), "", nil, "version")
	require.Regexp(t, `^journald \S+( \([0-9a-f]+\))?\n$`, said.out)
	require.Equal(t, said, call(t.Context(), "", nil, "--version"))
}
