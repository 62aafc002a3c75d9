package journald

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
)

// Release is a released journald.
type Release struct{ Commit, Path string }

// Program returns the release for starting servers.
func (r Release) Program() *Program { return &Program{path: r.Path} }

// LastRelease returns the program of the Makefile's LAST_RELEASE. It fails the test unless that is built.
func LastRelease(tb testing.TB) Release {
	tb.Helper()
	module, err := exec.CommandContext(tb.Context(), "go", "env", "GOMOD").Output()
	require.NoError(tb, err)
	root := filepath.Dir(string(module))
	makefile, err := os.ReadFile(filepath.Join(root, "Makefile"))
	require.NoError(tb, err)
	match := regexp.MustCompile(`(?m)^LAST_RELEASE := (\S+)`).FindStringSubmatch(string(makefile))
	require.NotNil(tb, match, "the Makefile sets no LAST_RELEASE")

	release := Release{Commit: match[1], Path: filepath.Join(root, "bin", "journald-"+match[1])}
	require.FileExists(tb, release.Path, "`make last-release` builds it")
	return release
}
