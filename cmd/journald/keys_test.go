//go:build long || servers

package main

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/replay/seal"
)

func TestReplacedKeyIsNoForgery(t *testing.T) {
	t.Parallel()
	data, kept := t.TempDir(), filepath.Join(t.TempDir(), "kept.note")
	s := sealedJournal(t, "--data", data)
	s.awaitText("/v1/checkpoint", `"keys"`)
	s.must("checkpoint", "--save", kept)
	s.end(cli.ErrTerminated)

	require.NoError(t, os.Remove(filepath.Join(data, "seal.key")))
	s = serveSealing(t, time.Hour, "--data", data)
	s.awaitText("/v1/checkpoint", `"formerKeys"`)
	s.must("verify") // the former key has signed the newest checkpoint
	s.end(cli.ErrTerminated)

	s = serveSealing(t, time.Millisecond, "--data", data)
	key := s.newestCheckpoint().Keys[0]
	s.awaitText("/v1/checkpoint", `"key":"`+key)
	require.Equal(t, key+"\n", s.must("checkpoint", "--keys"))
	require.Contains(t, s.log.String(), key)
	for _, args := range [][]string{{"verify", "--checkpoint", kept}, {"checkpoint", "--extends", kept, "--save", kept + "2"}} {
		r := s.run(args...)
		require.Equal(t, cli.ExitUnknown, r.code, r.out+r.err)
		require.Regexp(t, `(?s)are unchanged.*new key.*kept.note.keys`, r.err)
		require.Contains(t, r.err, key)
		s.must(append(args, "--key", key)...)
	}
	s.must("verify", "--checkpoint", kept+"2")

	require.NoError(t, os.Remove(kept+".keys"))
	for _, command := range []string{"checkpoint --extends", "proof 2 --checkpoint", "verify --checkpoint"} {
		r := s.run(append(strings.Fields(command), kept)...)
		require.Equal(t, cli.ExitUsage, r.code, r.err)
		require.Regexp(t, `can't be checked without .*kept.note.keys.* --key`, r.err)
	}

	// The guide's recovery of a lost file.
	file := filepath.Join(t.TempDir(), "journal.jsonl")
	s.must("export", "-f", file)
	require.NoError(t, os.WriteFile(kept+".keys", []byte(key), 0o600))
	r := s.run("verify", "--file", file, "--checkpoint", kept)
	require.Equal(t, cli.ExitNegative, r.code, r.err)
	require.Regexp(t, `no change of records.*kept.note.keys.*formerKeys`, r.out)
	require.NoError(t, os.WriteFile(kept+".keys", []byte(key+"\n"+s.newestCheckpoint().FormerKeys[0]), 0o600))
	s.must("verify", "--file", file, "--checkpoint", kept)
}

func TestRewrittenJournalFailsWithAnyKey(t *testing.T) {
	t.Parallel()
	l := newTestJournal(t)
	kept := l.keepCheckpoint(50, l.key)
	require.NoError(t, os.WriteFile(kept+".keys", []byte("\ufeff# ours\r\n"+l.key.Verifier()+"\r\n"), 0o600))
	forger, err := seal.NewKey(rand.Reader, "a")
	require.NoError(t, err)
	for _, c := range []struct {
		changed int
		key     *seal.Key
		want    int
	}{
		{10, l.key, cli.ExitNegative}, {10, forger, cli.ExitNegative}, {10, nil, cli.ExitNegative},
		{90, forger, cli.ExitUnknown}, {90, nil, cli.ExitUnknown},
	} {
		records := slices.Clone(l.records[:100])
		records[c.changed].Time = records[c.changed].Time.Add(1)
		r := runVerify(t, "--file", l.file(records, c.key), "--checkpoint", kept)
		require.Equal(t, c.want, r.code, r.out+r.err)
	}
}

func TestAuditWithTheLeastRole(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	sealedJournal(t, "--data", data).end(cli.ErrTerminated)
	a := newAccessTest(t, `  rules: [{role: auditor, to: ["token:root"]}]`, "--data", data)
	kept, file := filepath.Join(a.dir, "kept.note"), filepath.Join(a.dir, "journal.jsonl")
	for _, args := range [][]string{{"checkpoint", "--keys"}, {"checkpoint", "--save", kept}, {"export", "-f", file}} {
		r := a.as("root.token", args...)
		require.Zero(t, r.code, r.err)
	}
	a.must("verify", "--file", file, "--checkpoint", kept)
}

func TestCheckpointNamesWhatItLeavesOut(t *testing.T) {
	t.Parallel()
	data, kept := t.TempDir(), filepath.Join(t.TempDir(), "kept.note")
	sealedJournal(t, "--data", data).end(cli.ErrTerminated)
	s := serveSealing(t, time.Hour, "--data", data)
	s.await("/v1/checkpoint")
	require.NotContains(t, s.run("checkpoint", "--save", kept).err, "warning")
	s.must("publish", "revoke", "demo/web", "session=S1", "reason=lost")
	r := s.run("checkpoint", "--extends", kept, "--save", kept+"2")
	require.Zero(t, r.code, r.err)
	require.Regexp(t, `covers no more than those.\n.*leaves out \d+ newer records?, from \S+Z on`, r.err)
}
