package config_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/config"
	"github.com/leadership-journal/journald/policy"
)

func loadOptional(t *testing.T, value string) (*config.Effective, error) {
	file := filepath.Join(t.TempDir(), "journald.yaml")
	require.NoError(t, os.WriteFile(file, []byte("groups:\n- name: g\n  policy:\n    optional: "+value), 0o600))
	return config.Load(config.Sources{File: file, Env: []string{"JOURNALD_DEFAULTS_POLICY_OPTIONAL=web,true"}})
}

func TestOptional(t *testing.T) {
	for value, want := range map[string][]string{
		"true":             {"web", "preview-1", "a/b", "true"},
		"false":            nil,
		"[]":               nil,
		"":                 {"web", "true"},
		"preview-*":        {"preview-1"},
		`[preview-*, web]`: {"web", "preview-1"},
		`["true"]`:         {"true"},
	} {
		e, err := loadOptional(t, value)
		require.NoError(t, err, value)
		text, err := json.Marshal(e.Groups[0].Policy.Optional)
		require.NoError(t, err)
		var stored policy.Optional
		require.NoError(t, json.Unmarshal(text, &stored))
		var covered []string
		for _, component := range []string{"web", "preview-1", "a/b", "true"} {
			if stored.Covers(component) {
				covered = append(covered, component)
			}
		}
		require.Equal(t, want, covered, value)
	}
}

func TestInvalidOptional(t *testing.T) {
	for value, want := range map[string]string{
		`"["`:         "syntax error in pattern",
		"a, b":        "begins or ends with a space",
		`["a,b"]`:     "has a comma",
		`[""]`:        "is empty",
		"yes":         "write true or false",
		"{web: true}": "or a list of patterns",
		"[[web]]":     "is a list where a text",
	} {
		_, err := loadOptional(t, value)
		require.ErrorContains(t, err, want, value)
		require.ErrorContains(t, err, "journald.yaml:4: groups[0].policy.optional", value)
	}
}

func TestOptionalThatCanMatchNothing(t *testing.T) {
	for value, isUseless := range map[string]bool{
		`"preview-* nightly"`: true, `"^preview-.*$"`: true, `"preview-{a,b}"`: true, `["preview-*", "shard-[0-9]?", a/b]`: false, "true": false,
	} {
		e, err := loadOptional(t, value)
		require.NoError(t, err)
		require.Equal(t, isUseless, strings.Contains(fmt.Sprint(e.Warnings()), "can match no component"), value)
	}
}

func TestOptionalWithItsGroup(t *testing.T) {
	e, err := loadOptional(t, "g/preview-*")
	require.NoError(t, err)
	require.Contains(t, fmt.Sprint(e.Warnings()), `did you mean "preview-*"?`)
}

func TestPolicyThatIsTooLargeToStore(t *testing.T) {
	_, err := loadOptional(t, "["+strings.Repeat("preview-12345,", 25_000)+"web]")
	require.ErrorContains(t, err, "a record has room for")
}

func TestOptionalCoversAParent(t *testing.T) {
	optional := policy.Optional("preview-*,web,team/*")
	for component, want := range map[string]bool{"preview-7/web": true, "preview-7/a/b": true, "team/a/b": true, "web/a": false, "a/preview-7/b": false} {
		require.Equal(t, want, optional.CoversParent(component), component)
	}
}
