package docs_test

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"sigs.k8s.io/yaml"

	"github.com/leadership-journal/journald/test/testenv/docpage"
)

// TestEachSectionHasATest fails for a section with commands that is missing from
// testdata/sections.yaml, and for an entry without its section or its test.
func TestEachSectionHasATest(t *testing.T) {
	var testsOf map[string]map[string][]string
	require.NoError(t, yaml.UnmarshalStrict([]byte(readFiles(t, "testdata/sections.yaml")), &testsOf))
	pages, err := filepath.Glob(root + "docs/*/*.md")
	require.NoError(t, err)

	for _, file := range append(pages, root+"README.md") {
		name := strings.TrimPrefix(strings.TrimPrefix(file, root), "docs/")
		listed := slices.Collect(maps.Keys(testsOf[name]))
		require.ElementsMatch(t, sectionsWithCommands(readFiles(t, file)), listed, name)
		for section, tests := range testsOf[name] {
			require.NotEmpty(t, tests, section)
			for _, test := range tests {
				pkg, function, _ := strings.Cut(test, ".")
				exists := strings.Contains(readFiles(t, root+pkg+"/*_test.go"), "\nfunc "+function+"(")
				require.True(t, exists, "%s, %s: there is no %s", name, section, test)
			}
		}
		delete(testsOf, name)
	}
	require.Empty(t, testsOf, "these pages don't exist")
}

var testLink = regexp.MustCompile(`\[(Test\w+)\]\(\.\./\.\./(\S+_test\.go)\)`)

func TestNamedTestsExist(t *testing.T) {
	for _, link := range testLink.FindAllStringSubmatch(readFiles(t, root+"docs/*/*.md"), -1) {
		exists := strings.Contains(readFiles(t, root+link[2]), "\nfunc "+link[1]+"(")
		require.True(t, exists, "%s has no %s", link[2], link[1])
	}
}

func TestEachGuaranteeNamesATest(t *testing.T) {
	_, further, _ := strings.Cut(readFiles(t, root+"docs/internals/testing.md"), "\n## Tests of the guarantees")
	further, _, _ = strings.Cut(further, "\n## ")
	rows := regexp.MustCompile(`(?m)^\| .*`).FindAllString(further, -1)
	require.Greater(t, len(rows), 1)
	for _, row := range rows[1:] {
		require.Regexp(t, testLink, row)
		link := regexp.MustCompile(`\[Test(\w+)\]\((.+?)\)`).FindStringSubmatch(row)
		if regexp.MustCompile(`^//go:build \w`).MatchString(readFiles(t, root+"docs/internals/"+link[2])) {
			require.Contains(t, readFiles(t, root+"test.mk"), link[1], "the gate must run each cited test")
		}
	}
}

var commandBlock = regexp.MustCompile("(?m)^ *```(console|sh|bash|shell)$")

func sectionsWithCommands(page string) (headings []string) {
	for heading, body := range docpage.Sections(page) {
		if commandBlock.MatchString(body) {
			headings = append(headings, heading)
		}
	}
	return headings
}

// readFiles returns the joined content of the files that match a pattern.
func readFiles(t *testing.T, pattern string) string {
	t.Helper()
	files, err := filepath.Glob(pattern)
	require.NoError(t, err)
	var all []byte
	for _, file := range files {
		text, err := os.ReadFile(file)
		require.NoError(t, err)
		all = append(all, text...)
	}
	return string(all)
}
