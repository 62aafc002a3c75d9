package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api"
)

func TestPastState(t *testing.T) {
	s := serve(t, "--data", t.TempDir())
	s.must("publish", "grant", "demo/web", "candidate=web-1", "session=S1")
	s.must("publish", "confirm", "demo/web", "candidate=web-1", "session=S1", "address=http://web-1", "--wait", "published")
	var rows []api.ComponentRow
	require.NoError(t, json.Unmarshal([]byte(s.must("get", "leaders", "-o", "json")), &rows))
	then := fmt.Sprintf("seq:%d", rows[0].Leader.Sequence)
	s.must("publish", "grant", "demo/web", "candidate=web-2", "session=S2")
	s.must("publish", "confirm", "demo/web", "candidate=web-2", "session=S2", "address=http://web-2", "--wait", "published")
	s.must("publish", "join", "demo", "candidate=web-3", "incarnation=1", "components=web", "--wait", "applied")

	require.Contains(t, s.must("get", "leaders"), "web-2")
	old := s.must("get", "leaders", "--at", then)
	require.Contains(t, old, "http://web-1")
	require.NotContains(t, old, "web-2")
	require.Equal(t, old, s.must("get", "leaders", "demo/web", "--at", then), "ages are as of then")
	require.Contains(t, s.must("get", "groups", "demo", "--at", then), "demo")
	require.NotContains(t, s.must("get", "candidates", "--at", then), "web-3")
	require.NotContains(t, s.must("get", "terms", "--at", then), "web-2")
	require.Contains(t, s.must("history", "demo/web", "--at", then), "open")
	require.Equal(t, s.must("get", "events", "--to", then), s.must("get", "events", "--at", then), "what had happened by then")
	require.NotContains(t, s.must("get", "events", "demo", "--at", then), "web-2")
	described := s.must("describe", "demo/web", "--at", then)
	require.Contains(t, described, "as of record "+then[4:]+", at 20")
	require.Contains(t, described, "held by web-1")
	require.Contains(t, s.must("get", "leaders", "--at", "-1ms"), "web-2")
	require.Contains(t, s.must("get", "leaders", "--at", "now"), "web-2")
	require.Equal(t, s.must("get", "events"), s.must("get", "events", "--from", "1d"))
	require.Contains(t, s.must("replay", "--from", "1 day ago", "--longer-than", "1min"), "web-2")
	require.Regexp(t, `^--from yesterday is \d{4}-\d\d-\d\dT00:00:00\S+\.\n$`, s.run("get", "events", "--from", "yesterday").err)

	require.Equal(t, result{0, "", "There were no leaders at that time.\n"}, s.run("get", "leaders", "--at", "seq:1"))
	for _, wrong := range [][]string{
		{"get", "leaders", "-w", "--at", then}, {"get", "events", "--at", then, "--to", then}, {"get", "leaders", "--at", "seq:9999"},
		{"get", "leaders", "--at", "-24h"},
		{"get", "leaders", "--at", "yesterday"}, {"get", "leaders", "--at", ""}, {"describe", "demo/web", "--at", "2999-01-01T00:00:00Z"}, {"history", "demo/web", "--at", "soon"},
	} {
		r := s.run(wrong...)
		require.Equal(t, exitUsage, r.code, "%v: %s", wrong, r.err)
		require.Empty(t, r.out)
	}
}

// manyEvents returns enough events for a snapshot at the end.
func manyEvents(n int) string {
	var text strings.Builder
	for i := range n {
		fmt.Fprintf(&text, `{"kind":"grant","group":"g","component":"c%d","candidate":"k%d","session":"S%d"}`+"\n", i%50, i%3, i)
	}
	return text.String()
}

func TestStartFromSnapshot(t *testing.T) {
	data := t.TempDir()
	s := serve(t, "--data", data)
	require.NotContains(t, s.log.String(), "starting from a snapshot")
	r := call(t.Context(), manyEvents(10_500), s.environ, "publish", "--wait", "stored", "-f", "-")
	require.Zero(t, r.code, "%s%s", r.err, s.log)
	s.must("publish", "grant", "g/c0", "candidate=last", "session=last", "--wait", "applied")
	before := s.must("get", "leaders", "--at", "seq:10400", "-o", "json")
	s.await("/v1/checkpoint?from=10000") // the snapshot is made after the checkpoint
	require.Zero(t, s.end(errTerminated))

	s = serve(t, "--data", data)
	for range 5 { // a server that stops has 5 s for its snapshot, which a busy machine may exceed
		if strings.Contains(s.log.String(), "starting from a snapshot") {
			break
		}
		require.Zero(t, s.end(errTerminated))
		s = serve(t, "--data", data)
	}
	require.Contains(t, s.log.String(), "starting from a snapshot")
	require.Equal(t, before, s.must("get", "leaders", "--at", "seq:10400", "-o", "json"))
	require.Contains(t, s.must("get", "leaders", "g/c0"), "last")
	require.Contains(t, s.must("get", "events", "--from", "seq:3", "--limit", "5", "-o", "jsonl"), `"verdict":"applied"`)
	require.Zero(t, s.end(errTerminated))

	require.NoError(t, os.RemoveAll(streamDir(t, data, "LEADERSHIP")))
	ended := call(t.Context(), "", nil, "serve", "--listen", "127.0.0.1:0", "--data", data)
	require.Equal(t, exitUnreachable, ended.code, ended.err)
	require.Contains(t, ended.err, "the journal has a hole") // reported by the seals or by the snapshots
}

// streamDir returns the directory of a stream.
func streamDir(t *testing.T, data, stream string) string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(data, "*", "*", "*", stream))
	require.NoError(t, err)
	if len(found) == 0 {
		found, err = filepath.Glob(filepath.Join(data, "*", "*", "*", "*", stream))
		require.NoError(t, err)
	}
	require.Len(t, found, 1)
	return found[0]
}
