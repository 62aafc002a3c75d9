//go:build release

package release_test

import (
	"strings"
	"testing"

	"github.com/leadership-journal/journald/internal/testenv/docpage"
)

// testDeb boots a minimal Debian without a network, so that this machine gets
// no package, user or service, and needs no running systemd.
func testDeb(t *testing.T, s *docpage.Shell) {
	var commands []string
	for _, step := range docpage.Read(t, install, "Debian and Ubuntu") {
		commands = append(commands, step.Command)
	}
	s.Write("install.sh", strings.Join(commands, "\n"))
	t.Log(s.Run("unshare --mount bash test/release/testdata/boot.sh"))
}
