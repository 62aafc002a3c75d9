package arch

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// make skips the names of these lists in all packages, and then runs them in the
// listed ones. A test with the same name elsewhere would never run.
func TestListsOfTestsAreExact(t *testing.T) {
	requireExactList(t, "test/bulk.txt")
	requireExactList(t, "test/faults.txt")
}

func requireExactList(t *testing.T, file string) {
	t.Helper()
	tree := os.DirFS("../..")
	list, err := fs.ReadFile(tree, file)
	require.NoError(t, err)
	listed := regexp.MustCompile(`(?m)^\./.*`).FindAllString(string(list), -1)
	require.NotEmpty(t, listed)

	testFunction := regexp.MustCompile(`\nfunc( Test\w+)`)
	var found []string
	require.NoError(t, fs.WalkDir(tree, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && slices.Contains([]string{"bin", "java", ".git"}, name) {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(name, "_test.go") {
			return err
		}
		source, err := fs.ReadFile(tree, name)
		for _, test := range testFunction.FindAllStringSubmatch(string(source), -1) {
			if slices.ContainsFunc(listed, func(line string) bool { return strings.HasSuffix(line, test[1]) }) {
				found = append(found, "./"+path.Dir(name)+test[1])
			}
		}
		return err
	}))
	require.ElementsMatch(t, listed, found, file)
}
