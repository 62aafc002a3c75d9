package journal_test

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

// schema describes the data of one kind of event in openapi.json.
type schema struct {
	Required   []string         `json:"required"`
	Properties map[string]any   `json:"properties"`
	Examples   []jsontext.Value `json:"examples"`
}

// The manual lists each kind, and openapi.json has all of its members and a valid example.
func TestDocumentedEvents(t *testing.T) {
	page, err := os.ReadFile("../docs/reference/api.md")
	require.NoError(t, err)
	_, err = journal.Decode(regexp.MustCompile("(?s)```json\n(.*?)```").FindSubmatch(page)[1])
	require.NoError(t, err, "the example of the envelope")

	var api struct {
		Components struct {
			Schemas map[string]schema `json:"schemas"`
		} `json:"components"`
	}
	text, err := os.ReadFile("../internal/server/assets/openapi.json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &api))
	for _, kind := range journal.Kinds() {
		t.Run(kind, func(t *testing.T) {
			require.Regexp(t, "(?m)^\\|[^|]*`"+kind+"`[^|\n]*\\| ", string(page))
			requireDocumented(t, kind, api.Components.Schemas[strings.ToUpper(kind[:1])+kind[1:]+"Data"])
		})
	}
}

func requireDocumented(t *testing.T, kind string, s schema) {
	t.Helper()
	require.Len(t, s.Examples, 1)
	data, err := journal.DecodeData(kind, s.Examples[0], json.RejectUnknownMembers(true))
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
	for name := range s.Properties {
		documented[name] = !slices.Contains(s.Required, name)
	}
	require.Equal(t, membersOf(reflect.TypeOf(data).Elem()), documented)
}

// membersOf returns the JSON members of a type and whether they are optional,
// without those of orders and decisions.
func membersOf(data reflect.Type) map[string]bool {
	members := map[string]bool{}
	for i := range data.NumField() {
		f := data.Field(i)
		if f.Type == reflect.TypeFor[journal.YieldMarks]() {
			maps.Copy(members, membersOf(f.Type))
		}
		if !f.IsExported() || f.Anonymous {
			continue
		}
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		members[name] = slices.Contains([]string{"omitzero", "omitempty"}, options)
	}
	return members
}
