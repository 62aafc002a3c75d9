package journal_test

import (
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/go-json-experiment/json"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

var (
	kindSection = regexp.MustCompile(`(?m)^#### (\w+)$`)
	jsonBlock   = regexp.MustCompile("(?s)```json\n(.*?)```")
	memberCell  = regexp.MustCompile(`(?m)^\| (` + "`[a-zA-Z]+\\??`" + `(?:, ` + "`[a-zA-Z]+\\??`" + `)*) \|`)
	memberName  = regexp.MustCompile("`([a-zA-Z]+)(\\??)`")
)

// TestDocumentedEvents checks docs/reference/events.md against the code: it has each kind
// once, in the order of Kinds, with all of its members and a valid example.
func TestDocumentedEvents(t *testing.T) {
	text, err := os.ReadFile(filepath.Join("..", "docs", "reference", "events.md"))
	require.NoError(t, err)
	page, _, _ := strings.Cut(string(text), "\n## Verdicts")

	envelope := jsonBlock.FindStringSubmatch(page)
	_, err = journal.Decode([]byte(envelope[1]))
	require.NoError(t, err, "the example of the envelope")

	var kinds []string
	sections := kindSection.FindAllStringSubmatchIndex(page, -1)
	for i, s := range sections {
		end := len(page)
		if i+1 < len(sections) {
			end = sections[i+1][0]
		}
		kind := page[s[2]:s[3]]
		kinds = append(kinds, kind)
		section, _, _ := strings.Cut(page[s[1]:end], "\n### ")
		t.Run(kind, func(t *testing.T) { requireDocumented(t, kind, section) })
	}
	require.Equal(t, journal.Kinds(), kinds)
}

func requireDocumented(t *testing.T, kind, section string) {
	t.Helper()
	example := jsonBlock.FindStringSubmatch(section)
	require.NotNil(t, example, "an example")
	data, err := journal.DecodeData(kind, []byte(example[1]), json.RejectUnknownMembers(true))
	require.NoError(t, err)
	e := sample(kind)
	e.Data = data
	if decision, _ := journal.DecisionOf(data); decision == nil {
		e.Source = strings.Replace(e.Source, "projector/journald-0", "candidate/jm-1", 1)
	}
	if kind == "takeover" || kind == "checkpoint" || kind == "cut" || kind == "restore" {
		e.Source = "projector/journald-0"
	}
	require.NoError(t, e.Validate())

	documented := map[string]bool{} // whether the member is optional
	for _, cell := range memberCell.FindAllStringSubmatch(section, -1) {
		for _, name := range memberName.FindAllStringSubmatch(cell[1], -1) {
			documented[name[1]] = name[2] == "?"
		}
	}
	require.Equal(t, membersOf(reflect.TypeOf(data).Elem()), documented)
}

// membersOf returns the JSON members of a type and whether they are optional,
// without those of orders and decisions.
func membersOf(data reflect.Type) map[string]bool {
	members := map[string]bool{}
	for i := range data.NumField() {
		f := data.Field(i)
		if !f.IsExported() || f.Anonymous {
			continue
		}
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		members[name] = slices.Contains([]string{"omitzero", "omitempty"}, options)
	}
	return members
}
