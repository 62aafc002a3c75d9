package main

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
)

func TestInvalidFormatStoresNothing(t *testing.T) {
	t.Parallel()
	s := serve(t)
	s.must("publish", "grant", "demo/web", "candidate=a", "session=S1")
	for _, command := range []string{"pause demo --reason x", "publish pause demo reason=x", "publish -f -"} {
		const event = `{"kind":"pause","group":"demo","actor":"alice","reason":"x"}`
		r := call(t.Context(), event, s.environ, strings.Fields(command+" -o xml")...)
		require.Equal(t, cli.ExitUsage, r.code, command)
		require.Contains(t, r.err, "-o xml", command)
		require.Empty(t, s.must("get", "events", "--kind", "pause", "-o", "name"), command)
	}
	require.Contains(t, s.run("publish", "pause", "demo", "reason=x", "--wait", "done").err, "--wait done is not one of")
}

func TestPublishWarnsOfAnotherKindOfLock(t *testing.T) {
	t.Parallel()
	s := serve(t)
	s.must("publish", "grant", "demo/web", "candidate=a", "session=S1", "lock.kind=lease", "lock.revision=12")
	r := call(t.Context(), "", s.environ, strings.Fields("publish grant demo/web candidate=b session=S2 lock.kind=Lease lock.revision=11")...)
	require.Zero(t, r.code)
	require.Contains(t, r.err, `lock.kind is "Lease", but the last term had "lease"`)
}
