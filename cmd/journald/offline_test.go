package main

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
)

func TestFileHasTheServersAnswers(t *testing.T) {
	t.Parallel()
	s, file := serve(t, "--data", t.TempDir()), filepath.Join(t.TempDir(), "journal.jsonl")
	for _, name := range []string{"a", "b"} {
		s.must("publish", "grant", "shop/web", "candidate="+name, "session="+name)
		s.must("publish", "confirm", "shop/web", "candidate="+name, "session="+name, "address=x")
		s.must("publish", "revoke", "shop/web", "session="+name, "reason=failed: exit status 3")
	}
	end := time.Now().Format(time.RFC3339Nano)
	s.must("publish", "join", "shop", "candidate=c", "incarnation=1", "components=web")
	s.must("export", "-f", file)

	for _, question := range []string{
		"report --since 2020-01-01T00:00:00Z --until " + end, "history web --from 30d", "why web --at " + end,
		"why shop/web", "get leader", "get leaders --at seq:3", "get terms", "get events shop/web --kind revoke",
	} {
		args := append(strings.Fields(question), "-o", "json")
		offline := call(t.Context(), "", nil, append(args, "--file", file, "--server", "no server")...)
		require.Zero(t, offline.code, offline.err)
		require.Contains(t, offline.out, "shop")
		require.Equal(t, s.must(args...), offline.out, question)
	}
	require.Contains(t, s.must("report", "--file", file), "failed (2)")
	require.NotContains(t, s.must("history", "web", "--from", end), "failed")
	require.Contains(t, s.run("get", "leaders", "--file", file, "--at", "-1ms").err, "is after the newest record")
	require.Equal(t, cli.ExitUsage, s.run("get", "leaders", "--file", file, "--watch").code)
}

func TestServerWithoutAScheme(t *testing.T) {
	require.Equal(t, "http://a:1,https://b:2,http://[::1]:3", (&cli.Remote{}).WithSchemes("a:1,https://b:2, [::1]:3"))
	require.Equal(t, "https://a:1,http://localhost:1", (&cli.Remote{TokenFile: "t"}).WithSchemes("a:1,localhost:1"))
	require.Equal(t, "https://localhost:1", (&cli.Remote{CAFile: "ca"}).WithSchemes("localhost:1"))
}
