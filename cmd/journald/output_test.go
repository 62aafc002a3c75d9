package main

import (
	"bytes"
	"strconv"
	"strings"
	"testing"

	"encoding/json/v2"

	goccy "github.com/goccy/go-yaml"
	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"
	"sigs.k8s.io/yaml"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
)

// TestOutputIsReadBack prints texts that others wrote. Parsers of JSON, YAML 1.1
// and YAML 1.2 read the same value, and no character reaches the terminal that
// could change its state.
func TestOutputIsReadBack(t *testing.T) {
	marks := []string{
		"\x1b[31m", "\u009b31m", "\u202e", "\u200f", "\x7f", "\u0085", "\u2028", "\ufeff", "\U000e0001", "\n", "\r", "\t", "yes", "12:30", "1e3",
		"<<", "=", "~", "? a", "- ", "---", ": ", " #", "'", "\"", "\\", "é", "😀", "0x1f", "2026-12-24", "null", "{", "%",
	}
	texts := rapid.Custom(func(t *rapid.T) string {
		return strings.Join(rapid.SliceOfN(rapid.OneOf(rapid.SampledFrom(marks), rapid.StringN(0, 3, -1)), 0, 3).Draw(t, "parts"), "")
	})
	rapid.Check(t, func(t *rapid.T) {
		properties := map[string]any{}
		for key, value := range rapid.MapOfN(texts, texts, 0, 3).Draw(t, "properties") {
			properties[strings.ToValidUTF8(key, "")] = strings.ToValidUTF8(value, "")
		}
		value := map[string]any{
			"address": strings.ToValidUTF8(texts.Draw(t, "address"), ""), "properties": properties, "none": nil, "n": 1.5,
			"list": []any{[]any{"a", []any{}}, map[string]any{"x": true, "y": properties}, map[string]any{}},
		}
		var asJSON, asYAML bytes.Buffer
		require.NoError(t, (&cli.Printer{Out: &asJSON}).JSON(value))
		require.NoError(t, (&cli.Printer{Out: &asYAML}).YAML(value))
		for _, text := range []string{asJSON.String(), asYAML.String()} {
			for _, r := range text {
				require.True(t, r == '\n' || strconv.IsPrint(r), "%q in %q", r, text)
			}
		}
		for name, read := range map[string]func(*any) error{
			"JSON":     func(v *any) error { return json.Unmarshal(asJSON.Bytes(), v) },
			"YAML 1.1": func(v *any) error { return yaml.Unmarshal(asYAML.Bytes(), v) },
			"YAML 1.2": func(v *any) error { return goccy.Unmarshal(asYAML.Bytes(), v) },
		} {
			var got any
			require.NoError(t, read(&got), "%s:\n%s", name, asYAML.String())
			require.Equal(t, any(value), got, "%s:\n%s", name, asYAML.String())
		}
	})
}
