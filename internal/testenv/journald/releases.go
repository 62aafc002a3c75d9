package journald

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/view"
)

// Release is a released journald.
type Release struct{ Commit, Path string }

// Program returns the release for starting servers.
func (r Release) Program() *Program { return &Program{path: r.Path} }

// HasPresentRules reports whether the release decides by the rules of this version, so that an upgrade has nothing to finish.
func (r Release) HasPresentRules() bool {
	rules := map[string]int{"c6eb9402": 7, "153b2963": 8, "aaf7e676": 9}
	return rules[r.Commit] == view.Rules
}

// Releases returns the programs of the commits in the Makefile's RECENT_RELEASES,
// or in RELEASES if ALL_RELEASES is set, the oldest first. It fails the test
// unless they are built.
func Releases(tb testing.TB) (releases []Release) {
	tb.Helper()
	module, err := exec.CommandContext(tb.Context(), "go", "env", "GOMOD").Output()
	require.NoError(tb, err)
	root := filepath.Dir(string(module))
	makefile, err := os.ReadFile(filepath.Join(root, "Makefile"))
	require.NoError(tb, err)
	list := "RECENT_RELEASES"
	if os.Getenv("ALL_RELEASES") != "" {
		list = "RELEASES"
	}
	commits := regexp.MustCompile(`(?m)^` + list + ` := (\S.*)`).FindStringSubmatch(string(makefile))
	require.NotNil(tb, commits, "the Makefile sets no %s", list)

	for commit := range strings.FieldsSeq(commits[1]) {
		path := filepath.Join(root, "bin", "journald-"+commit)
		require.FileExists(tb, path, "`make bin/journald-%s` builds it", commit)
		releases = append(releases, Release{commit, path})
	}
	return releases
}
