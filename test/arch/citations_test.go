package arch

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// citation matches "rule NoLeader" and "invariant FencedPush", also across the
// lines of a comment.
var citation = regexp.MustCompile(`(?i:\b(rule|invariant))\s+(?:(?://|#)\s*)?([A-Z][A-Za-z]+)\b`)

// TestCitedRulesExist checks that docs/internals/rules.md has every rule and
// invariant that code, tests and scenarios cite, and that a test or scenario
// cites each of them.
func TestCitedRulesExist(t *testing.T) {
	root := os.DirFS(filepath.Join("..", ".."))
	documented := documentedRules(t, root)
	require.NotEmpty(t, documented)

	tested := map[string]bool{}
	for name, text := range sources(t, root) {
		for _, c := range citation.FindAllStringSubmatch(text, -1) {
			rule := strings.ToLower(c[1]) + " " + c[2]
			require.Contains(t, documented, rule, "%s cites it, docs/internals/rules.md does not have it", name)
			if path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go") {
				tested[rule] = true
			}
		}
	}
	for _, rule := range documented {
		require.Contains(t, tested, rule, "no test or scenario cites it")
	}
}

// documentedRules returns the bold names in docs/internals/rules.md.
func documentedRules(t *testing.T, root fs.FS) (rules []string) {
	t.Helper()
	text, err := fs.ReadFile(root, "docs/internals/rules.md")
	require.NoError(t, err)
	decisions, invariants, found := strings.Cut(string(text), "\n## Invariants\n")
	require.True(t, found)
	bold := regexp.MustCompile(`\*\*([A-Z][A-Za-z]+)\*\*`)
	for kind, section := range map[string]string{"rule": decisions, "invariant": invariants} {
		for _, name := range bold.FindAllStringSubmatch(section, -1) {
			rules = append(rules, kind+" "+name[1])
		}
	}
	slices.Sort(rules)
	require.Equal(t, slices.Compact(slices.Clone(rules)), rules, "each name is documented once")
	return rules
}

// sources returns the Go files, the scenarios and the view's stories by name.
func sources(t *testing.T, root fs.FS) map[string]string {
	t.Helper()
	files := map[string]string{}
	for _, pattern := range []string{"test/scenarios/*/*.yaml", "internal/scenario/testdata/rules/*.yaml", "view/testdata/stories/*.txt"} {
		names, err := fs.Glob(root, pattern)
		require.NoError(t, err)
		require.NotEmpty(t, names, pattern)
		for _, name := range names {
			files[name] = ""
		}
	}
	require.NoError(t, fs.WalkDir(root, ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && name != "." && (name == "bin" || strings.HasPrefix(d.Name(), ".")) {
			return fs.SkipDir
		}
		if path.Ext(name) == ".go" {
			files[name] = ""
		}
		return err
	}))
	for name := range maps.Keys(files) {
		text, err := fs.ReadFile(root, name)
		require.NoError(t, err)
		files[name] = string(text)
	}
	return files
}
