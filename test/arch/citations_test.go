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

// A rule is stated in a comment of the source, and an invariant in docs/internals/design.md. Tests and scenarios
// cite each of them, and no others.
func TestCitedRulesExist(t *testing.T) {
	root := os.DirFS(filepath.Join("..", ".."))
	stated, tested := invariants(t, root), map[string]bool{}
	for name, text := range sources(t, root) {
		for _, c := range citation.FindAllStringSubmatch(text, -1) {
			switch kind := strings.ToLower(c[1]); {
			case path.Ext(name) != ".go" || strings.HasSuffix(name, "_test.go"):
				tested[kind+" "+c[2]] = true
			case kind == "rule":
				stated[kind+" "+c[2]] = true
			default:
				require.Contains(t, stated, kind+" "+c[2], name)
			}
		}
	}
	require.ElementsMatch(t, slices.Collect(maps.Keys(stated)), slices.Collect(maps.Keys(tested)), "A is stated, and B is tested")
}

func invariants(t *testing.T, root fs.FS) map[string]bool {
	t.Helper()
	text, err := fs.ReadFile(root, "docs/internals/design.md")
	require.NoError(t, err)
	names := map[string]bool{}
	for _, row := range regexp.MustCompile(`(?m)^\| \*\*(\w+)\*\*`).FindAllStringSubmatch(string(text), -1) {
		names["invariant "+row[1]] = true
	}
	require.NotEmpty(t, names)
	return names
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
