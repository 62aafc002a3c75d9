package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestInvalidFormatStoresNothing(t *testing.T) {
	t.Parallel()
	s := serve(t)
	s.must("publish", "grant", "demo/web", "candidate=a", "session=S1")
	for _, command := range []string{"pause demo --reason x", "publish pause demo reason=x", "publish -f -"} {
		const event = `{"kind":"pause","group":"demo","actor":"alice","reason":"x"}`
		r := call(t.Context(), event, s.environ, strings.Fields(command+" -o xml")...)
		require.Equal(t, exitUsage, r.code, command)
		require.Contains(t, r.err, "-o xml", command)
		require.Empty(t, s.must("get", "events", "--kind", "pause", "-o", "name"), command)
	}
}
