package yamltext_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/yamltext"
)

func TestFaults(t *testing.T) {
	var indented strings.Builder
	for i := range 101 {
		fmt.Fprintf(&indented, "%*sa:\n", i, "")
	}
	const deep, space = "is nested more than 100 levels deep", "has the character U+00A0"
	for text, want := range map[string]string{
		"a:\n" + strings.Repeat("- ", 30_000):     "line 2: " + deep,
		strings.Repeat("? ", 200) + "a":           "line 1: " + deep,
		"- a:\n  - " + strings.Repeat("[", 200):   "line 2: " + deep,
		strings.Repeat("{a: ", 200):               "line 1: " + deep,
		indented.String():                         "line 101: " + deep,
		strings.Repeat("k", 1025) + ": [1, 2, 3]": "line 1: has a key that is longer than 1024 bytes",
		"a: 1\nb:\u00a02\nc: 3":                   "line 2: " + space,
		"a: \u00a0b":                              "line 1: " + space,
		"a:\n\u00a0\u00a0b: 1":                    "line 2: " + space,
		"a:\n  -\u00a0b":                          "line 2: " + space,
		"a: {b:\u00a01}":                          "line 1: " + space,
		"a\u200b: 1":                              "line 1: has the character U+200B",
	} {
		fault := yamltext.Check([]byte(text))
		require.NotNil(t, fault, "%.40q", text)
		require.ErrorContains(t, fault, want, "%.40q", text)
	}
}

func TestValidTexts(t *testing.T) {
	for _, text := range []string{
		"groups:\n" + strings.Repeat("- name: a\n  targets:\n  - {name: b, components: [c, d]}\n", 300),
		"{" + strings.Repeat("long-name-of-a-key: 1, ", 300) + "}",
		strings.Repeat("- &a key: [1]\n", 300),
		"a: '" + strings.Repeat("[", 200) + "' # " + strings.Repeat("- ", 200),
		"a: 5\u00a0s\nb: \"\u00a0\"\nc: Note:\u00a0x # \u00a0\nd: |\n  \u00a0e:\u00a0f\n",
	} {
		require.Nil(t, yamltext.Check([]byte(text)), "%.40q", text)
	}
}

func FuzzCheck(f *testing.F) {
	f.Add([]byte("a: [b, {c: d}]\n? e\n: - f\u00a0\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		if fault := yamltext.Check(text); fault != nil {
			require.NotEmpty(t, fault.Text)
		}
	})
}
