package incident

import (
	"encoding/json"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// This file is a small YAML writer for generated scenarios. People read and
// edit them, so a step should look as it does in a written one: on one line, in
// flow style, with the keys in a meaningful order and few quotes.
//
//	{component: rest, session: S1, address: "http://jm-1:8081"}

// yamlField is a member of an object.
type yamlField struct {
	key   string
	value any
}

// yamlMap is a YAML mapping in flow style. It is a slice rather than a map so
// that the keys appear in a fixed, readable order.
type yamlMap []yamlField

// append returns o with another member. Like the built-in append, it may reuse
// the storage of o.
func (o yamlMap) append(key string, value any) yamlMap { return append(o, yamlField{key, value}) }

// set replaces the value of an existing member.
func (o yamlMap) set(key string, value any) {
	for i := range o {
		if o[i].key == key {
			o[i].value = value
		}
	}
}

// addIfSet is like append, but skips an empty string, a zero int or uint64, and
// an empty slice of strings.
func (o yamlMap) addIfSet(key string, value any) yamlMap {
	switch v := value.(type) {
	case string:
		if v == "" {
			return o
		}
	case int:
		if v == 0 {
			return o
		}
	case bool:
		if !v {
			return o
		}
	case policy.Duration:
		if v == 0 {
			return o
		}
		value = v.String()
	case uint64:
		if v == 0 {
			return o
		}
	case []string:
		if len(v) == 0 {
			return o
		}
	}
	return append(o, yamlField{key, value})
}

// yamlList is a list in YAML, written on one line.
type yamlList []any

// formatInlineYAML returns a value as YAML on one line.
func formatInlineYAML(value any) string {
	switch v := value.(type) {
	case yamlMap:
		parts := make([]string, 0, len(v))
		for _, f := range v {
			parts = append(parts, quoteIfNeeded(f.key)+": "+formatInlineYAML(f.value))
		}
		return "{" + strings.Join(parts, ", ") + "}"
	case yamlList:
		parts := make([]string, 0, len(v))
		for _, item := range v {
			parts = append(parts, formatInlineYAML(item))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case []string:
		var parts yamlList
		for _, item := range v {
			parts = append(parts, item)
		}
		return formatInlineYAML(parts)
	case map[string]any:
		return formatInlineYAML(sortedYAMLMap(v))
	case []any:
		return formatInlineYAML(yamlList(v))
	case string:
		return quoteIfNeeded(v)
	case *journal.LeaderInfo:
		if v == nil {
			return "null"
		}
		return formatInlineYAML(leaderInfoYAML(v))
	}

	// JSON is valid YAML, so it serves for numbers, booleans and structs.
	text, err := json.Marshal(value)
	if err != nil {
		return "null"
	}
	return string(text)
}

// sortedYAMLMap converts m to an object, sorted by key for a stable output.
func sortedYAMLMap(m map[string]any) yamlMap {
	var o yamlMap
	for key, value := range m {
		o = append(o, yamlField{key, value})
	}
	slices.SortFunc(o, func(a, b yamlField) int { return strings.Compare(a.key, b.key) })
	return o
}

var unquotedYAMLPattern = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_./-]*$`)

// quoteIfNeeded returns s as a YAML scalar. Only simple words stay unquoted,
// and only if YAML would not read them as a boolean or null.
func quoteIfNeeded(s string) string {
	bare := unquotedYAMLPattern.MatchString(s)
	switch strings.ToLower(s) {
	case "true", "false", "null", "yes", "no", "on", "off", "y", "n":
		bare = false
	}
	if bare {
		return s
	}
	return strconv.Quote(s) // YAML has the same escapes
}

// leaderInfoYAML returns a leader info in the notation of scenarios.
func leaderInfoYAML(l *journal.LeaderInfo) yamlMap {
	o := yamlMap{{"session", l.Session}}.addIfSet("candidate", l.Candidate)
	o = append(o, yamlField{"address", l.Address})
	if len(l.Properties) > 0 {
		o = append(o, yamlField{"properties", anyMap(l.Properties)})
	}
	return o
}

// anyMap converts m to the map type that formatInlineYAML supports.
func anyMap(m map[string]string) map[string]any {
	converted := make(map[string]any, len(m))
	for key, value := range m {
		converted[key] = value
	}
	return converted
}
