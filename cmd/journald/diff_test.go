package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"encoding/json/v2"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/view/compare"
)

func TestDiffWithoutComponents(t *testing.T) {
	t.Parallel()
	s := serve(t, "--data", t.TempDir())
	require.Equal(t, result{0, "", "Nothing to compare: there is no component yet.\n"}, s.run("diff"))
	require.Equal(t, cli.ExitNegative, s.run("diff", "none").code)
	require.Equal(t, cli.ExitUsage, s.run("diff", "a", "b").code)
	require.Equal(t, cli.ExitUsage, s.run("diff", "-o", "xml").code)
	require.Equal(t, cli.ExitUnreachable, s.run("diff", "--server", "http://127.0.0.1:1").code)
}

// write changes a key of the bucket for leaders, like another program. It needs
// --nats-listen.
func (s *testServer) write(key, value string) {
	s.t.Helper()
	_, text, ok := strings.Cut(s.log.String(), "NATS clients: ")
	require.True(s.t, ok, s.log)
	conn, err := nats.Connect(strings.TrimSpace(strings.SplitN(text, "\n", 2)[0]))
	require.NoError(s.t, err)
	defer conn.Close()
	js, err := jetstream.New(conn)
	require.NoError(s.t, err)
	bucket, err := js.KeyValue(s.t.Context(), "leaders")
	require.NoError(s.t, err)
	_, err = bucket.PutString(s.t.Context(), key, value)
	require.NoError(s.t, err)
}

func TestDiffOfForeignWrite(t *testing.T) {
	t.Parallel()
	s := serve(t, "--data", t.TempDir(), "--nats-listen", "127.0.0.1:0")
	for _, name := range []string{"web", "api"} {
		s.must("publish", "grant", "demo/"+name, "candidate=x", "session=S1", "--wait", "applied")
		s.must("publish", "confirm", "demo/"+name, "candidate=x", "session=S1", "address=http://x", "--wait", "published")
	}
	require.Equal(t, result{0, "", "2 compared, no difference.\n"}, s.run("diff", "demo"))
	require.Equal(t, "demo/api@kv\ndemo/web@kv\n", s.must("diff", "--all", "-o", "name"))

	s.write("demo.web", `{"sequence":1,"epoch":1,"phase":"confirmed","leader":{"session":"S9","address":"http://y\u001b[2J"}}`)
	r := s.run("diff")
	require.Equal(t, cli.ExitNegative, r.code)
	require.Regexp(t, `^COMPONENT +TARGET +STATE +REASON +SHOWS +MUST SHOW +OUT FOR\n`+
		`demo/web +kv +differs +other-leader +http://y\?\[2J +http://x +-\n$`, r.out)
	require.Contains(t, r.err, "demo/web at kv: it shows http://y?[2J (session S9), expected is http://x (session S1, candidate x) of record ")
	require.Contains(t, r.err, "It is written at the next change of the component")
	require.True(t, strings.HasSuffix(r.err, "1 of 2 differ, 0 can't be read.\n"), r.err)
	require.Contains(t, s.run("diff", "--all").out, "demo/api")
	require.Equal(t, cli.ExitOK, s.run("diff", "demo/api").code)

	r = s.run("diff", "-o", "json")
	require.Equal(t, cli.ExitNegative, r.code)
	var rows []api.DiffRow
	require.NoError(t, json.Unmarshal([]byte(r.out), &rows))
	require.Len(t, rows, 1)
	require.Equal(t, compare.OtherLeader, rows[0].Reason)
	require.Contains(t, s.run("diff", "-o", "yaml").out, "reason: other-leader")
	require.Equal(t, 1, strings.Count(s.run("diff", "-o", "jsonl").out, "\n"))
	require.Equal(t, "1 of 2 differ, 0 can't be read.\n", r.err, "sentences are for people")
}

// serveWithoutCluster returns a server with a component whose ConfigMap can't
// be read.
func serveWithoutCluster(t *testing.T) *testServer {
	t.Helper()
	name := filepath.Join(t.TempDir(), "journald.yaml")
	text := "kubernetes: {kubeconfig: /none/kubeconfig}\n" +
		"groups: [{name: g, targets: [{name: cm, kind: k8s/configmap, layout: json, namespace: n, object: o}]}]\n"
	require.NoError(t, os.WriteFile(name, []byte(text), 0o600))
	s := serve(t, "--data", t.TempDir(), "--config", name)
	s.must("publish", "grant", "g/web", "candidate=web-1", "session=S1", "--wait", "applied")
	for !strings.Contains(s.must("get", "events", "g", "--kind", "policy"), "policy") {
		require.NoError(t, t.Context().Err())
	}
	return s
}

// An unreadable target is not reported as a difference.
func TestDiffWithoutCluster(t *testing.T) {
	t.Parallel()
	r := serveWithoutCluster(t).run("diff")
	require.Equal(t, cli.ExitUnreachable, r.code, r.out+r.err)
	require.Regexp(t, `g/web +cm +unreachable +- +\? +nobody`, r.out)
	require.Contains(t, r.err, "it can't be read: kubernetes.kubeconfig: there is no file /none/kubeconfig")
	require.Contains(t, r.err, "0 of 2 differ, 1 can't be read.")
}
