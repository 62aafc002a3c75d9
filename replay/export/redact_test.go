//go:build !race

package export_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/sim/generate"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/export"
	"github.com/leadership-journal/journald/replay/seal"
	"github.com/leadership-journal/journald/replay/verify"
	"github.com/leadership-journal/journald/view"
)

// The view of a redacted file differs from the journal's only in the
// placeholders.
func TestRedactedJournalHasSameView(t *testing.T) {
	all := generateRecords(t, generate.Source{Seed: 6, Records: 4000, InvalidEvery: 40, Groups: 4})
	text := exportRecords(t, all, export.Options{Last: 4000, Redact: true, Key: newKey(t)})
	require.NotContains(t, string(text), "pekko.tcp")
	require.NotContains(t, string(text), "10.0.0.2")
	r := newReader(text)
	got, err := readRecords(t, r, 1)
	require.NoError(t, err)

	stored, redacted, tree := view.New(), view.New(), seal.NewTree(nil)
	for i := range all {
		want, have := stored.Apply(&all[i]), redacted.Apply(&got[i])
		require.Equal(t, want.Verdict, have.Verdict, i)
		require.Equal(t, all[i].Subject, got[i].Subject)
		tree.Append(seal.Leaf(new(journal.NewRecord(got[i].Sequence, got[i].Time, got[i].Subject, got[i].Raw))))
	}
	end := r.End()
	require.Equal(t, tree.Root(), end.Root, "no hash depends on what was withheld")
	require.Equal(t, redacted.Hash(), end.ViewHash)
	require.Empty(t, end.Checkpoint)
	for name, g := range stored.Groups() {
		for component, c := range g.Components {
			other := redacted.Group(name).Components[component]
			require.Equal(t, c.Intent == nil, other.Intent == nil)
			if c.Intent != nil && c.Intent.Leader != nil {
				require.Equal(t, c.Intent.Sequence, other.Intent.Sequence)
				require.Regexp(t, `^address-\d+$`, other.Intent.Leader.Address)
			}
		}
	}
}

func TestRedactedMembers(t *testing.T) {
	const head = `{"specversion":"1.0","id":"1","source":"candidate/a","type":"leadership.confirm.v1","subject":"g/c","data":`
	changed := func(n string) string { return strings.Replace(head, `"id":"1"`, `"id":"withheld-`+n+`"`, 1) }
	texts := []struct{ from, to string }{
		{head + `{"session":"s","candidate":"http://a:1","address":"http://a:1","attempt":1}}`, changed("1") + `{"session":"s","candidate":"http://a:1","address":"address-1","attempt":1}}`},
		{head + `{"address":"b","address2":"b","properties":{"address":"http://a:1","x":"address"}}}`, changed("2") + `{"address":"address-2","address2":"b","properties":{"address":"address-1","x":"address"}}}`},
		{` { "address" : "b" , "a":["address","b"] } `, ` { "address" : "address-2" , "a":["address","b"] } `},
		{`{"\u0061ddress":"\u0062"}`, `{"\u0061ddress":"address-2"}`},
		{`{"address":""}`, `{"address":""}`},
		{`{"address":null,"b":{"address":7}}`, `{"address":null,"b":{"address":7}}`},
		{`{"address":"address-1"}`, `{"address":"address-3"}`},
		{`"address"`, `"address"`},
		{`{"error":"db-1 is down","reason":"lost","obstacle":"db-2"}`, `{"error":"text-1","reason":"lost","obstacle":"text-2"}`},
		{`{"reason":"db-1 is down","cause":{"reason":"db-1: down"}}`, `{"reason":"text-1","cause":{"reason":"text-3"}}`},
		{`{"reason":"failed: db-1"}`, `{"reason":"failed: text-4"}`},
		{`{"reason":"` + journal.NotStarted + `: db-1"}`, `{"reason":"` + journal.NotStarted + `: text-5"}`},
		{`{"authorsig":"c2ln","data":{"id":"a","address":"b"}}`, `{"authorsig":"withheld-13","data":{"id":"a","address":"address-2"}}`},
		{`{"viewHash":"11-ab","rootHash":"cd"}`, `{"viewHash":"withheld","rootHash":"withheld"}`},
		{`not JSON, http://a:1`, ``},
		{`{"address":"c","address":"d"}`, ``},
	}
	var from []string
	for _, c := range texts {
		from = append(from, c.from)
	}
	got, lines := redactTexts(t, from...)
	for i, c := range texts {
		require.Equal(t, c.to, got[i])
		require.Equal(t, c.from != c.to, strings.Contains(lines[i+1], `,"leaf":"`), lines[i+1])
	}
	require.Contains(t, lines[0], `"redacted":["address"]`)
}

// redactTexts stores the texts as messages. It returns the redacted messages
// and the lines of the file.
func redactTexts(t *testing.T, texts ...string) (results, lines []string) {
	t.Helper()
	var all []journal.Record
	for i, text := range texts {
		at := time.Unix(1700000000+int64(i), 0).UTC()
		all = append(all, journal.NewRecord(uint64(i+1), at, "leadership.g.c.confirm", []byte(text)))
	}
	file := exportRecords(t, all, export.Options{Last: uint64(len(all)), Redact: true})
	got, err := readRecords(t, newReader(file), 1)
	require.NoError(t, err)
	for i := range got {
		results = append(results, string(got[i].Raw))
	}
	return results, strings.Split(string(file), "\n")
}

// No guess can be tested against a file that is the same for all addresses and texts.
func TestRedactedFileDoesNotDependOnWhatItWithholds(t *testing.T) {
	file := func(host string) []string {
		_, lines := redactTexts(t, `{"id":"1","data":{"address":"http://`+host+`:80"}}`, `{"id":"2","data":{"reason":"`+host+` is down"}}`)
		return lines
	}
	require.Equal(t, file("10.0.0.1"), file("db-2"))
}

// A redacted record has no leaf hash of its own. The checksum covers it, and
// the digest covers it if the checksum was computed again.
func TestEditedRedactedRecordIsDetected(t *testing.T) {
	all := generateRecords(t, generate.Source{Seed: 6, Records: 50, Groups: 1})
	text := string(exportRecords(t, all, export.Options{Last: 50, Redact: true}))
	for _, edit := range []struct{ from, to string }{{`"address":"address-1"`, `"address":"address-2"`}, {`"attempt":1`, `"attempt":2`}} {
		changed := strings.Replace(text, edit.from, edit.to, 1)
		require.NotEqual(t, text, changed)
		require.Contains(t, checkFault(t, []byte(changed)).Error(), "wrong checksum", fmt.Sprint(edit))
		require.Contains(t, checkFault(t, []byte(updateChecksums(changed))).Error(), "wrong digest", fmt.Sprint(edit))
	}
}

// The keywords that stay are those on which the rules depend.
func TestRedactionCausesNoViolation(t *testing.T) {
	files, err := filepath.Glob("../testdata/v*/*.jsonl")
	require.NoError(t, err)
	require.NotEmpty(t, files)
	violations := func(text []byte) (sequences []uint64) {
		_, err := verify.Run(t.Context(), newReader(text), verify.Options{
			Report: func(v verify.Violation) { sequences = append(sequences, v.Sequence) },
		})
		require.NoError(t, err)
		return sequences
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		all, err := readRecords(t, newReader(text), 1)
		require.NoError(t, err, file)
		redacted := exportRecords(t, all, export.Options{Last: all[len(all)-1].Sequence, Redact: true})
		require.Equal(t, violations(text), violations(redacted), file)
	}
}
