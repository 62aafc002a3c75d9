//go:build servers && !race

package main

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"encoding/json/v2"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/export"
	"github.com/leadership-journal/journald/replay/seal"
	"github.com/leadership-journal/journald/replay/verify"
)

// A file whose text was edited is refused.
func TestEditedFile(t *testing.T) {
	t.Parallel()
	l := newTestJournal(t)
	text, err := os.ReadFile(l.file(l.records, l.key))
	require.NoError(t, err)
	lines := bytes.SplitAfter(text, []byte("\n"))
	const at = 1200 // line of a record
	for name, edit := range map[string]func([][]byte) [][]byte{
		"one bit flipped":     func(l [][]byte) [][]byte { l[at][len(l[at])/2] ^= 1; return l },
		"a record dropped":    func(l [][]byte) [][]byte { return slices.Delete(l, at, at+1) },
		"two records swapped": func(l [][]byte) [][]byte { l[at], l[at+1] = l[at+1], l[at]; return l },
		"a record inserted":   func(l [][]byte) [][]byte { return slices.Insert(l, at, l[at]) },
		"the tail cut":        func(l [][]byte) [][]byte { return l[:at] },
		"the end alone cut":   func(l [][]byte) [][]byte { return l[:len(l)-2] },
	} {
		t.Run(name, func(t *testing.T) {
			edited := make([][]byte, len(lines))
			for i := range lines {
				edited[i] = bytes.Clone(lines[i])
			}
			file := filepath.Join(t.TempDir(), "edited.jsonl")
			require.NoError(t, os.WriteFile(file, bytes.Join(edit(edited), nil), 0o600))
			r := runVerify(t, "--file", file)
			require.Equal(t, cli.ExitNegative, r.code, r.err)
			require.Regexp(t, `\n\d+ +file +\S*edited.jsonl: byte \d+, line \d+`, r.out)
			require.Contains(t, r.err, "1 violation: ")
		})
	}
}

// Changes are found even if all hashes of the file fit and the signing key is
// right. The checkpoint records in the journal, and a checkpoint that was kept
// elsewhere, show them.
func TestTamperedRecords(t *testing.T) {
	t.Parallel()
	l := newTestJournal(t)
	kept := l.keepCheckpoint(2500, l.key)
	const at = 1500
	for _, c := range []struct {
		name   string
		tamper func([]journal.Record) []journal.Record
		says   []string // expected violations
	}{
		{
			"a record of other words",
			func(all []journal.Record) []journal.Record {
				raw := bytes.Replace(all[at].Raw, []byte(`"time":"20`), []byte(`"time":"19`), 1)
				all[at] = journal.NewRecord(all[at].Sequence, all[at].Time, all[at].Subject, raw)
				return all
			},
			[]string{"2000 root all was the same up to 1000", "2000 root checkpoint record 3002"},
		},
		{
			"a record dropped",
			func(all []journal.Record) []journal.Record { return renumber(slices.Delete(all, at, at+1)) },
			[]string{"2000 root all was the same up to 1000"},
		},
		{
			"two records swapped",
			func(all []journal.Record) []journal.Record {
				all[at], all[at+1] = all[at+1], all[at]
				return renumber(all)
			},
			[]string{"2000 root all was the same up to 1000"},
		},
		{
			"a record inserted",
			func(all []journal.Record) []journal.Record { return renumber(slices.Insert(all, at, all[at])) },
			[]string{"2000 root all was the same up to 1000"},
		},
		{
			"the tail cut",
			func(all []journal.Record) []journal.Record { return all[:2400] },
			[]string{"2400 end is about record 2500: its end is missing"},
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			file := l.file(c.tamper(slices.Clone(l.records)), l.key)
			r := runVerify(t, "--file", file, "--checkpoint", kept, "--key", l.key.Verifier(), "-o", "jsonl")
			require.Equal(t, cli.ExitNegative, r.code, r.err)
			for _, want := range c.says {
				require.True(t, hasViolation(t, r.out, want), "%s\nin\n%s", want, r.out)
			}
		})
	}
}

func renumber(all []journal.Record) []journal.Record {
	for i := range all {
		all[i].Sequence = uint64(i) + 1
	}
	return all
}

// hasViolation reports whether the output has a violation: sequence (* for any), rule,
// and a part of the detail.
func hasViolation(t *testing.T, out, want string) bool {
	t.Helper()
	parts := strings.SplitN(want, " ", 3)
	for line := range strings.Lines(out) {
		var v verify.Violation
		require.NoError(t, json.Unmarshal([]byte(line), &v))
		if (parts[0] == "*" || fmt.Sprint(v.Sequence) == parts[0]) && v.Rule == parts[1] && strings.Contains(v.Detail, parts[2]) {
			return true
		}
	}
	return false
}

func TestCheckpointOfAnotherKey(t *testing.T) {
	t.Parallel()
	l := newTestJournal(t)
	other, err := seal.NewKey(rand.Reader, "b")
	require.NoError(t, err)
	file := l.file(l.records, other)
	r := runVerify(t, "--file", file, "--checkpoint", l.keepCheckpoint(2500, other), "--key", l.key.Verifier(), "-o", "jsonl")
	require.Equal(t, cli.ExitNegative, r.code, r.err)
	require.True(t, hasViolation(t, r.out, "0 key kept.note: open a signed checkpoint: not signed with a key that is trusted: it is signed by journald/b+"), r.out)
	require.True(t, hasViolation(t, r.out, "3002 key the file's own checkpoint: open a signed checkpoint: not signed with a key that is trusted"), r.out)
	require.Contains(t, r.err, "2 violations: ")

	edited := l.keepCheckpoint(2500, l.key)
	text, err := os.ReadFile(edited)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(edited, bytes.Replace(text, []byte("2500"), []byte("2501"), 1), 0o600))
	r = runVerify(t, "--file", file, "--checkpoint", edited, "--key", l.key.Verifier(), "--key", other.Verifier(), "-o", "jsonl")
	require.Equal(t, cli.ExitNegative, r.code, r.err)
	require.True(t, hasViolation(t, r.out, "0 key it was edited after it was signed"), r.out)
}

// A checkpoint of another journal is a violation, even with the right key.
func TestCheckpointOfAnotherJournal(t *testing.T) {
	t.Parallel()
	l := newTestJournal(t)
	another := &testJournal{t: t, key: l.key, records: slices.Clone(l.records)}
	another.records[3].Time = another.records[3].Time.Add(1)
	r := runVerify(t, "--file", l.file(l.records, nil), "--checkpoint", another.keepCheckpoint(500, l.key), "--key", l.key.Verifier(), "-o", "jsonl")
	require.Equal(t, cli.ExitNegative, r.code, r.err)
	require.True(t, hasViolation(t, r.out, "500 root no claim before it was there to compare with"), r.out)
}

// redacted returns the exported journal without addresses.
func (l *testJournal) redacted() []byte {
	l.t.Helper()
	var out bytes.Buffer
	w := export.NewWriter(&out, export.Options{Last: uint64(len(l.records)), Redact: true})
	require.NoError(l.t, w.Write(l.records))
	require.NoError(l.t, w.Close())
	return out.Bytes()
}

// A redacted file can be verified by itself, and no checkpoint calls it altered.
func TestVerifyRedactedFile(t *testing.T) {
	t.Parallel()
	l := newTestJournal(t)
	text := string(l.redacted())
	r := call(t.Context(), text, nil, "verify", "--file", "-")
	require.Equal(t, cli.ExitOK, r.code, r.out+r.err)
	require.Regexp(t, `; \d+ records redacted, so their content can't be checked`, r.err)
	for _, command := range [][]string{{"verify"}, {"proof", "2"}} {
		r = call(t.Context(), text, nil,
			append(command, "--file", "-", "--checkpoint", l.keepCheckpoint(500, l.key), "--key", l.key.Verifier())...)
		require.Equal(t, cli.ExitUsage, r.code, r.out+r.err)
		require.Contains(t, r.err, "use an export without --redact")
	}
}

// edit changes the lines of a file and computes its checksums and digest again.
// change returns the redacted lines, which the digest covers.
func (l *testJournal) edit(file string, change func(lines [][]byte) (covered []byte)) {
	l.t.Helper()
	text, err := os.ReadFile(file) //nolint:gosec // of the test's own directory
	require.NoError(l.t, err)
	lines := bytes.SplitAfter(text, []byte("\n"))
	covered := change(lines)
	sum := uint32(0)
	for i, line := range lines[1:] {
		if bytes.HasPrefix(line, []byte(`{"crc32c":"`)) {
			lines[1+i], sum = fmt.Appendf(nil, `{"crc32c":"%08x"}`+"\n", sum), 0
			continue
		}
		sum = crc32.Update(sum, crc32.MakeTable(crc32.Castagnoli), line)
	}
	end, _, _ := bytes.Cut(lines[len(lines)-2], []byte(`"sha256":"`))
	end = append(end, `"sha256":"`...)
	lines[len(lines)-2] = fmt.Appendf(nil, "%s%x\"}\n", end, sha256.Sum256(slices.Concat(lines[0], covered, end)))
	require.NoError(l.t, os.WriteFile(file, bytes.Join(lines, nil), 0o600))
}

func replaceOnce(t *testing.T, text []byte, from, to string) []byte {
	t.Helper()
	require.Contains(t, string(text), from)
	return bytes.Replace(text, []byte(from), []byte(to), 1)
}

// forge changes the second record and marks it as redacted. All hashes of the
// file fit.
func (l *testJournal) forge(file string) {
	l.t.Helper()
	l.edit(file, func(lines [][]byte) []byte {
		leaf := seal.Leaf(&l.records[1])
		lines[0] = replaceOnce(l.t, lines[0], `}`, `,"redacted":["address"]}`)
		lines[2] = replaceOnce(l.t, lines[2], `"event":`, `"leaf":"`+base64.StdEncoding.EncodeToString(leaf[:])+`","event":`)
		lines[2] = replaceOnce(l.t, lines[2], `"actor":"`, `"actor":"evil-`)
		return lines[2]
	})
}

// The checkpoint of a file must match its records. Without --key its own key is
// trusted.
func TestCheckpointInFile(t *testing.T) {
	t.Parallel()
	l := newTestJournal(t)
	file := l.file(l.records, l.key)
	r := runVerify(t, "--file", file)
	require.Zero(t, r.code, r.err)
	require.Contains(t, r.err, "Signed with the key of the file")
	require.Contains(t, r.err, l.key.Verifier())

	another := &testJournal{t: t, key: l.key, records: slices.Clone(l.records)}
	another.records[3].Time = another.records[3].Time.Add(1)
	note, err := os.ReadFile(another.keepCheckpoint(len(l.records), l.key))
	require.NoError(t, err)
	l.edit(file, func(lines [][]byte) []byte {
		end := string(lines[len(lines)-2])
		from, to := strings.Index(end, `"checkpoint":"`)+len(`"checkpoint":"`), strings.Index(end, `","key"`)
		lines[len(lines)-2] = []byte(end[:from] + strings.ReplaceAll(string(note), "\n", `\n`) + end[to:])
		return nil
	})
	r = runVerify(t, "--file", file, "-o", "jsonl")
	require.Equal(t, cli.ExitNegative, r.code, r.err)
	require.True(t, hasViolation(t, r.out, "3002 root the records up to here are not those that the file's own checkpoint sealed"), r.out)
}

// A forged record that is marked as redacted is not proven.
func TestForgedRedactedRecord(t *testing.T) {
	t.Parallel()
	l := newTestJournal(t)
	file, key := l.file(l.records, l.key), l.key.Verifier()
	l.forge(file)
	forged := call(t.Context(), "", nil, "proof", "2", "--file", file, "--key", key)
	require.Equal(t, cli.ExitNegative, forged.code, forged.out)
	require.Empty(t, forged.out)
	require.Contains(t, forged.err, "record 2 is redacted")
	require.Contains(t, forged.err, "its content in this file can't be proven")
	other := call(t.Context(), "", nil, "proof", "3", "--file", file, "--key", key)
	require.Zero(t, other.code, other.err)
	r := runVerify(t, "--file", file, "--key", key)
	require.Contains(t, r.err, "; 1 record redacted, so their content can't be checked")
}
