//go:build release

// Package release_test builds a release from a copy of the checkout, and
// installs it as the documentation says. `make test-release` runs it.
package release_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv/docpage"
)

const (
	root    = "../../"
	install = root + "docs/operations/install.md"
	prefix  = "dist/leader-journald_0.1.0_linux_" + runtime.GOARCH
)

// newShell returns a shell with a home of its own, and with this user's caches
// and proxies.
func newShell(t *testing.T, programs ...string) *docpage.Shell {
	s := docpage.NewShell(t, programs...)
	s.Env = append(os.Environ(), s.Env...)
	for _, name := range []string{"GOCACHE", "GOMODCACHE", "GOPROXY", "GOSUMDB"} {
		value, err := exec.Command("go", "env", name).Output()
		require.NoError(t, err)
		s.Env = append(s.Env, name+"="+strings.TrimSpace(string(value)))
	}
	settings := t.TempDir()
	s.Env = append(s.Env,
		"GOENV="+settings+"/go", "GIT_CONFIG_GLOBAL="+settings+"/git", "GOBIN="+s.Dir+"/bin",
		"GOFLAGS=-modcacherw "+os.Getenv("GOFLAGS"), // those of make, so that all builds share their packages
		"MAVEN_OPTS=-XX:TieredStopAtLevel=1 -XX:+UseSerialGC "+os.Getenv("MAVEN_OPTS"),
		"MAKEFLAGS=", "IMAGE=team/journald")
	s.Replace = []string{"_amd64", "_" + runtime.GOARCH, "${VERSION}", "0.1.0"}
	return s
}

func TestRelease(t *testing.T) {
	source, err := filepath.Abs(root)
	require.NoError(t, err)
	s := newShell(t)
	s.Env = append(s.Env, "SOURCE="+source)
	s.Run(`(cd "$SOURCE" && git -c safe.directory="$SOURCE" ls-files -z --cached --others --exclude-standard |
			tar -c --null --ignore-failed-read -T -) | tar -x --no-same-owner
		git init -q && git add . && git -c user.name=test -c user.email=test@localhost commit -qm copy`)
	s.Follow(docpage.Read(t, root+"docs/internals/testing.md", "Build a release"))
	require.Empty(t, s.Run("git status --porcelain"))
	s.Run("git tag v0.1.0 && mkdir unpacked && tar -C unpacked -xf " + prefix + ".tar.gz")
	s.Run(`. /etc/os-release && unshare --mount mmdebstrap --quiet --variant=essential \
		--include=systemd,passwd,rpm,ca-certificates "$VERSION_CODENAME" debian.tar`)
	checkout := s.Dir

	for _, test := range []struct {
		name string
		run  func(*testing.T, *docpage.Shell)
	}{
		{"platforms", testPlatforms},
		{"archive", testArchive}, {"packages", testPackages}, {"jars", testJars}, {"sdk", testSDK}, {"Dockerfile", testDockerfile},
		{"reproducible", testReproducible}, {"image", testImage}, {"chart", testChart},
		{"arguments", testArguments}, {"readme", testReadme},
	} {
		t.Run(test.name, func(t *testing.T) {
			s := newShell(t)
			s.Dir = checkout
			test.run(t, s)
		})
	}
	t.Run("git URL", func(t *testing.T) { testGitURL(t, checkout) })
}

func testReproducible(t *testing.T, s *docpage.Shell) {
	s.Run("umask 077 && git clone -q --no-tags . again && " +
		"make -C again release VERSION=0.1.0 ARTIFACTS='archives packages image kubernetes sdk'")
	require.Equal(t, s.Run("grep -v jar$ dist/checksums.txt"), s.Run("cat again/dist/checksums.txt"))
}

func testArguments(t *testing.T, s *docpage.Shell) {
	for arguments, message := range map[string]string{
		"VERSION=":                               "set it to a version",
		"VERSION=1.0":                            "set it to a version",
		"IMAGE=journald:1":                       "without a tag",
		"IMAGE=https://localhost/journald":       "without a scheme",
		"PLATFORMS=linux":                        "not OS/ARCH",
		"ARTIFACTS=deb":                          "known are archives",
		"ARTIFACTS=image PLATFORMS=darwin/arm64": "needs linux",
	} {
		_, err := s.Try("make release VERSION=0.1.0 " + arguments)
		require.ErrorContains(t, err, message)
	}
}

func testReadme(t *testing.T, s *docpage.Shell) {
	s.StandIns["make test"] = func(string) {} // CI runs it
	s.StandIns["make demo"] = func(string) {} // and this
	s.StandIns["make run"] = func(command string) {
		s.Run("set -m; " + command + ` &
			until curl -fs "$JOURNALD_SERVER/readyz"; do kill -0 $!; sleep 0.5; done
			kill -INT -$!; wait`)
	}
	s.Follow(docpage.Read(t, root+"README.md", "Install"))
	s.Await(`"$GOBIN/journald" demo failover`, "web-… has led since …")
}

func testGitURL(t *testing.T, checkout string) {
	s := newShell(t, checkout+"/unpacked/journald")
	// This v0.1.0 must not stay in the user's module cache.
	s.Env = append(s.Env,
		"GOPROXY="+s.Run(`printf file://%s/cache/download,%s "$GOMODCACHE" "$GOPROXY"`),
		"GOMODCACHE="+t.TempDir(), "GOPRIVATE=", "REPOSITORY=file://"+checkout, "CLONE="+checkout)
	s.Follow(docpage.Read(t, install, "From a git URL"))
	require.Regexp(t, `journald v0\.1\.0\s`, s.Run("bin/journald version"))
	s.Follow(docpage.Read(t, root+"docs/guides/lead-from-code.md", "Server", "Go"))
}
