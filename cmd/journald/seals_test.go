//go:build long || servers

package main

import (
	"encoding/base64"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/snapshot/ledger"
	"github.com/leadership-journal/journald/journal/stream"
)

// lyingServer returns the environment for a proxy that changes the answers of
// s.
func (s *testServer) lyingServer(change func(path, body string) string) []string {
	s.t.Helper()
	liar := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		request, err := http.NewRequestWithContext(r.Context(), r.Method, s.url+r.URL.RequestURI(), nil)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		answer, err := http.DefaultClient.Do(request)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		defer answer.Body.Close()
		body, _ := io.ReadAll(answer.Body)
		w.Header().Set("Content-Type", answer.Header.Get("Content-Type"))
		w.WriteHeader(answer.StatusCode)
		_, _ = io.WriteString(w, change(r.URL.Path, string(body)))
	}))
	s.t.Cleanup(liar.Close)
	return []string{"JOURNALD_SERVER=" + liar.URL}
}

// newestCheckpoint returns the newest checkpoint.
func (s *testServer) newestCheckpoint() (c api.Checkpoint) {
	s.t.Helper()
	require.NoError(s.t, json.Unmarshal([]byte(s.must("checkpoint", "-o", "json")), &c))
	return c
}

func TestProof(t *testing.T) {
	t.Parallel()
	s := sealedJournal(t, "--data", t.TempDir())
	c := s.newestCheckpoint()
	note := filepath.Join(t.TempDir(), "kept.note")
	saved := s.run("checkpoint", "--save", note)
	require.Zero(t, saved.code, saved.err)
	require.Contains(t, saved.err, c.Key, "it says which key to note")
	require.Contains(t, s.run("checkpoint", "--save", note).err, "exists; keep")

	yes := s.run("proof", "2")
	require.Zero(t, yes.code, yes.err)
	require.Contains(t, yes.out, "Record 2 is unchanged: it matches checkpoint ")
	require.Contains(t, yes.err, c.Key)
	yes = s.run("proof", "2", "--key", c.Key)
	require.Zero(t, yes.code, yes.err)
	require.Empty(t, yes.err)
	s.must("publish", "revoke", "demo/web", "session=S1", "reason=lost")
	for _, args := range [][]string{
		{"proof", "2", "--checkpoint", note}, {"proof", "seq:2", "--checkpoint", note, "--key", c.Key},
		{"checkpoint", "--extends", note}, {"checkpoint", "--extends", note, "--key", c.Key},
		{"verify", "--checkpoint", note}, {"verify", "--checkpoint", note, "--key", c.Key},
	} {
		s.must(args...)
	}
	printed := filepath.Join(t.TempDir(), "kept.json")
	require.NoError(t, os.WriteFile(printed, []byte(s.must("checkpoint", "-o", "json")), 0o600))
	s.must("proof", "2", "--checkpoint", printed)
	s.must("verify", "--checkpoint", printed)
	require.Contains(t, s.run("verify", "--checkpoint", note).err, "Trusting 1 key in "+note+".keys")
	require.Contains(t, s.run("verify").err, "Signed with the key of the server")
	require.Regexp(t, `checkpoint +applied +treeSize=\d+ rootHash=\S{44}\n`, s.must("get", "events", "--kind", "checkpoint"))

	const other = "journald/x+2e0728b4+AQOhB7/zzhC+HXDdGOdLwJln5NYwm6UNXx3chmQSVTG4"
	for want, args := range map[string][]string{
		"not signed with a key that is trusted": {"proof", "2", "--key", strings.Replace(other, "/x", "/j-1", 1)},
		"is not a public key":                   {"proof", "2", "--key", other},
		"has no record 9999":                    {"proof", "9999"},
		"\"x\" is not a sequence":               {"proof", "x"},
		"is newer than the checkpoint in":       {"proof", "9999", "--checkpoint", note},
		"no such file or":                       {"verify", "--checkpoint", note + "x"},
		"no such file":                          {"proof", "2", "--checkpoint", note + "x"},
		"-o yaml is not one of note, json":      {"checkpoint", "-o", "yaml"},
		"malformed note":                        {"checkpoint", "--extends", s.garbageFile()},
	} {
		r := s.run(args...)
		require.NotZero(t, r.code, "%v: %s", args, r.out)
		require.Contains(t, r.err, want)
		require.Empty(t, r.out)
	}
}

func (s *testServer) garbageFile() string {
	file := filepath.Join(s.t.TempDir(), "garbage")
	require.NoError(s.t, os.WriteFile(file, []byte("garbage"), 0o600))
	return file
}

// The commands detect a server that changes a record or its proof.
func TestProofWithLyingServer(t *testing.T) {
	t.Parallel()
	s := sealedJournal(t, "--data", t.TempDir())
	key := s.newestCheckpoint().Key
	note := filepath.Join(t.TempDir(), "kept.note")
	s.must("checkpoint", "--save", note)
	edit := func(change func(*api.InclusionProof)) func(string, string) string {
		return func(path, body string) string {
			var p api.InclusionProof
			if !strings.HasSuffix(path, "/proof") || json.Unmarshal([]byte(body), &p) != nil {
				return body
			}
			change(&p)
			text, _ := json.Marshal(&p)
			return string(text)
		}
	}
	for name, change := range map[string]func(string, string) string{
		"another byte":   edit(func(p *api.InclusionProof) { p.Raw[5] ^= 1 }),
		"another time":   edit(func(p *api.InclusionProof) { p.Time = p.Time.Add(1) }),
		"another record": edit(func(p *api.InclusionProof) { p.Sequence++ }),
		"another proof":  edit(func(p *api.InclusionProof) { p.Hashes[0][0] ^= 1 }),
	} {
		for _, args := range [][]string{{"proof", "2"}, {"proof", "2", "--key", key}, {"proof", "2", "--checkpoint", note}} {
			r := call(t.Context(), "", s.lyingServer(change), args...)
			require.Equal(t, cli.ExitNegative, r.code, "%s: %v: %s", name, args, r.err)
			require.Contains(t, r.err, "record 2 has CHANGED since it was sealed")
		}
	}
	forged := edit(func(p *api.InclusionProof) {
		p.SignedCheckpoint = strings.Replace(p.SignedCheckpoint, "view ", "view 00", 1)
	})
	r := call(t.Context(), "", s.lyingServer(forged), "proof", "2", "--key", key)
	require.Equal(t, cli.ExitNegative, r.code)
	require.Contains(t, r.err, "it was edited after it was signed")

	shorter := func(path, body string) string {
		var c api.Checkpoint
		if !strings.HasSuffix(path, "/checkpoint") || json.Unmarshal([]byte(body), &c) != nil {
			return body
		}
		c.Size = 1
		text, _ := json.Marshal(&c)
		return string(text)
	}
	r = call(t.Context(), "", s.lyingServer(shorter), "proof", "2", "--checkpoint", note)
	require.Equal(t, cli.ExitNegative, r.code)
	require.Contains(t, r.err, "records are missing at its end")
}

func TestProofWithFile(t *testing.T) {
	t.Parallel()
	s := sealedJournal(t, "--data", t.TempDir())
	key := s.newestCheckpoint().Key
	dir := t.TempDir()
	note, file := filepath.Join(dir, "kept.note"), filepath.Join(dir, "journal.jsonl")
	s.must("checkpoint", "--save", note)
	s.must("publish", "revoke", "demo/web", "session=S1", "reason=lost")
	answer, err := http.Get(s.url + "/v1/export")
	require.NoError(t, err)
	text, err := io.ReadAll(answer.Body)
	require.NoError(t, err)
	require.NoError(t, answer.Body.Close())
	require.NoError(t, os.WriteFile(file, text, 0o600))
	s.end(cli.ErrTerminated) // the commands below need no server

	for _, args := range [][]string{
		{"proof", "2", "--file", file}, {"proof", "2", "--file", file, "--key", key}, {"proof", "2", "--file", file, "--key", key, "--checkpoint", note},
	} {
		require.Contains(t, s.must(args...), "Record 2 is unchanged")
	}
	r := s.run("proof", "99", "--file", file)
	require.Equal(t, cli.ExitNegative, r.code)
	require.Contains(t, r.err, "the file has no record 99")
	require.NoError(t, os.WriteFile(file, []byte(strings.Replace(string(text), "web-1", "web-2", 1)), 0o600))
	r = s.run("proof", "2", "--file", file, "--key", key)
	require.Equal(t, cli.ExitNegative, r.code)
	require.Contains(t, r.err, file)
}

func TestDamagedSigningKey(t *testing.T) {
	data := t.TempDir()
	key := filepath.Join(data, "seal.key")
	require.NoError(t, os.WriteFile(key, []byte("PRIVATE+KEY+x"), 0o600))
	r := call(t.Context(), "", nil, "serve", "--listen", "127.0.0.1:0", "--data", data)
	require.Equal(t, cli.ExitUsage, r.code, r.err)
	require.Contains(t, r.err, key)
	require.Contains(t, r.err, "not a signing key")
}

// After a change of its signing key an instance logs a warning at each start,
// until it has signed a checkpoint.
func TestChangedSigningKey(t *testing.T) {
	t.Parallel()
	const warning = "this instance signed the newest checkpoint with another key"
	data := t.TempDir()
	s := sealedJournal(t, "--data", data)
	before := s.newestCheckpoint().Key
	require.Equal(t, cli.ExitOK, s.end(cli.ErrTerminated))
	require.NotContains(t, s.log.String(), warning)

	s = serveSealing(t, time.Hour, "--data", data)
	require.Equal(t, cli.ExitOK, s.end(cli.ErrTerminated))
	require.NotContains(t, s.log.String(), warning, "it is the same key")

	require.NoError(t, os.Remove(filepath.Join(data, "seal.key")))
	s = serveSealing(t, time.Hour, "--data", data)
	require.Equal(t, cli.ExitOK, s.end(cli.ErrTerminated))
	require.Equal(t, 1, strings.Count(s.log.String(), warning), s.log)
	require.Contains(t, s.log.String(), before)
}

// A server exits if its journal differs from its seals, and names the record.
func TestServeWithAlteredJournal(t *testing.T) {
	t.Parallel()
	data := t.TempDir()
	s := sealedJournal(t, "--data", data)
	require.Equal(t, cli.ExitOK, s.end(cli.ErrTerminated))

	log, err := stream.Open(t.Context(), stream.Options{Embedded: &stream.Embedded{Dir: data}})
	require.NoError(t, err)
	bucket, err := log.JetStream().KeyValue(t.Context(), ledger.Bucket)
	require.NoError(t, err)
	entry, err := bucket.Get(t.Context(), "checkpoint")
	require.NoError(t, err)
	kept := map[string]any{}
	require.NoError(t, json.Unmarshal(entry.Value(), &kept))
	tail, err := base64.StdEncoding.DecodeString(kept["tail"].(string))
	require.NoError(t, err)
	tail[2*32] ^= 1 // a bit of the third hash
	kept["tail"] = base64.StdEncoding.EncodeToString(tail)
	value, err := json.Marshal(kept)
	require.NoError(t, err)
	_, err = bucket.Put(t.Context(), "checkpoint", value)
	require.NoError(t, err)
	require.NoError(t, log.Close(t.Context()))

	r := call(t.Context(), "", nil, "serve", "--listen", "127.0.0.1:0", "--data", data)
	require.Equal(t, cli.ExitUnreachable, r.code, r.err)
	require.Contains(t, r.err, "record 3: this is not what was sealed")
}

func TestCheckpointAsPeopleSaveIt(t *testing.T) {
	t.Parallel()
	s := sealedJournal(t)
	note, file := s.must("checkpoint"), filepath.Join(t.TempDir(), "kept.note")
	require.NoError(t, os.WriteFile(file+".keys", []byte(s.must("checkpoint", "--keys")), 0o600))
	windows := strings.ReplaceAll(note, "\n", "\r\n")
	for text, want := range map[string]int{
		strings.TrimSpace(note):                   cli.ExitOK,
		windows:                                   cli.ExitOK,
		strings.TrimSpace(windows):                cli.ExitOK,
		"\n" + note + "\n":                        cli.ExitOK,
		strings.ReplaceAll(note, "\n", " \n  "):   cli.ExitOK,
		"\n" + s.must("checkpoint", "-o", "json"): cli.ExitOK,
		strings.Replace(windows, "\n", "\n1", 1):  cli.ExitNegative,
		"":                                        cli.ExitUsage,
	} {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		for _, command := range []string{"checkpoint --extends", "proof 2 --checkpoint", "verify --checkpoint"} {
			r := s.run(append(strings.Fields(command), file)...)
			require.Equal(t, want, r.code, "%s %q: %s", command, text, r.err)
			require.Equal(t, text == "", strings.Contains(r.err, "it is empty"), r.err)
		}
	}
}
