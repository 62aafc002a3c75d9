//go:build !race

package export_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/sim/generate"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/replay/export"
	"github.com/leadership-journal/journald/replay/seal"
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
		tree.Append(seal.Leaf(&all[i]))
	}
	end := r.End()
	require.Equal(t, tree.Root(), end.Root, "proofs of what was stored hold for what is given away")
	require.Equal(t, redacted.Hash(), end.ViewHash)
	c, err := seal.Open([]byte(end.Checkpoint), end.Key)
	require.NoError(t, err)
	require.Equal(t, seal.Checkpoint{Origin: "journald/j-1", Size: 4000, Root: tree.Root(), View: stored.Hash()}, c)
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
	texts := []struct{ from, to string }{
		{head + `{"session":"s","candidate":"http://a:1","address":"http://a:1","attempt":1}}`, head + `{"session":"s","candidate":"http://a:1","address":"address-1","attempt":1}}`},
		{head + `{"address":"b","address2":"b","properties":{"address":"http://a:1","x":"address"}}}`, head + `{"address":"address-2","address2":"b","properties":{"address":"address-1","x":"address"}}}`},
		{` { "address" : "b" , "a":["address","b"] } `, ` { "address" : "address-2" , "a":["address","b"] } `},
		{`{"\u0061ddress":"\u0062"}`, `{"\u0061ddress":"address-2"}`},
		{`{"address":""}`, `{"address":""}`},
		{`{"address":null,"b":{"address":7}}`, `{"address":null,"b":{"address":7}}`},
		{`{"address":"address-1"}`, `{"address":"address-3"}`},
		{`"address"`, `"address"`},
		{
			`{"error":"Get \"http://a:1\": dial tcp 10.0.0.7:80->[fd00::1]:443: connection refused (10.0.0.7)","reason":"lost"}`,
			`{"error":"Get \"address-1\": dial tcp address-4->[address-5]:443: connection refused (address-6)","reason":"lost"}`,
		},
		{`{"reason":"jm.svc:80 at 12:30: b, jm.svc. 3 of 5"}`, `{"reason":"address-7 at 12:30: address-2, address-8. 3 of 5"}`},
		{`{"address":"jm.svc","reason":"no jm.svc."}`, `{"address":"address-8","reason":"no address-8."}`},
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

// A host reveals as much as its address.
func TestRedactedHosts(t *testing.T) {
	reasons := []struct{ from, to string }{
		// Not known as a host yet.
		{"host db-f.corp is broken", "host db-f.corp is broken"},
		{"", ""},
		{"host db-f.corp is broken", "host address-2 is broken"},
		{"DB-F.corp. (db-f.corp's disk), /mnt/db-f.corp!", "address-2. (address-2's disk), /mnt/address-2!"},
		{"x-db-f.corp, db-f.corporate, db-f", "x-db-f.corp, db-f.corporate, db-f"},
		{"db-f.corp:81/healthz and 10.0.0.9:80/healthz failed", "address-3 and address-4 failed"},
		{"dial tcp: lookup db-g.corp on 10.0.0.2:53: no such host", "dial tcp: lookup address-5 on address-6: no such host"},
		{"lookup db-h: no such host", "lookup address-7: no such host"},
		{"lookup db-i.corp.: i/o timeout", "lookup address-8.: i/o timeout"},
		{"db-g.corp and db-h are gone", "address-5 and address-7 are gone"},
		{"lookup failed: timeout", "lookup failed: timeout"},
		{"it failed with exit:1", "it failed with address-9"},
		{"exit 1 of http://db-j/x", "exit 1 of address-10"},
		{"db-j", "address-11"},
	}
	var texts []string
	for _, c := range reasons {
		texts = append(texts, `{"reason":"`+c.from+`"}`)
	}
	texts[1] = `{"address":"pekko.tcp://flink@db-f.corp:6123/user/rpc"}`
	got, _ := redactTexts(t, texts...)
	for i, c := range reasons {
		if i != 1 {
			require.Equal(t, `{"reason":"`+c.to+`"}`, got[i])
		}
	}
}

// A candidate that is named by its host keeps that name everywhere.
func TestNamesAreNotRedacted(t *testing.T) {
	const head = `{"specversion":"1.0","id":"1","source":"candidate/a","type":"leadership.confirm.v1","subject":"g/c","data":`
	got, _ := redactTexts(t,
		head+`{"session":"s","candidate":"web-1","address":"http://web-1:80","attempt":1}}`,
		head+`{"session":"s","candidate":"web-1","address":"http://c:80","attempt":2}}`,
		`{"reason":"web-1 is to lead c, http://web-1:80 is not there"}`,
	)
	require.Equal(t, head+`{"session":"s","candidate":"web-1","address":"address-1","attempt":1}}`, got[0])
	require.Equal(t, `{"reason":"web-1 is to lead c, address-1 is not there"}`, got[2])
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
