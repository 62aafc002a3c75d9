//go:build servers

package flinkha_test

import (
	"archive/zip"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv"
	"github.com/leadership-journal/journald/test/testenv/javabuild"
)

// newest is the version of Flink for cases that need only one.
const newest = "2.4.0"

// release returns Flink as its makers distribute it, with its start scripts.
// They publish it on PyPI too, in two packages.
func release(t *testing.T, version string) distribution {
	t.Helper()
	root, err := testenv.CacheRoot()
	require.NoError(t, err)
	home := filepath.Join(root, "flink", version)
	if _, err := os.Stat(home); err != nil {
		download(t, version, home)
	}
	jars, err := filepath.Glob(filepath.Join(home, "lib", "flink-dist*.jar"))
	require.NoError(t, err)
	require.Len(t, jars, 1, "remove %s to download it again", home)
	job, err := javabuild.Compile(t.Context(), "java", jars[0], "Count")
	require.NoError(t, err)
	return distribution{version: version, home: home, classpath: job}
}

// download creates home by one rename, whole or not at all.
func download(t *testing.T, version, home string) {
	t.Helper()
	require.NoError(t, os.MkdirAll(filepath.Dir(home), 0o755))
	temp, err := os.MkdirTemp(filepath.Dir(home), "download-") //nolint:usetesting // a rename needs one file system
	require.NoError(t, err)
	defer func() { require.NoError(t, os.RemoveAll(temp)) }()

	// Any wheel has the scripts. Without one for its own Python, pip would try to build PyFlink.
	output, err := exec.CommandContext(t.Context(), "python3", "-m", "pip", "download", "--quiet", "--no-deps", "--python-version", "3.11",
		"--dest", temp, "apache-flink=="+version, "apache-flink-libraries=="+version).CombinedOutput()
	require.NoError(t, err, "%s\npip is needed; install it with `apt-get install -y python3-pip`", output)
	packages, err := filepath.Glob(filepath.Join(temp, "apache*"))
	require.NoError(t, err)
	unpacked := filepath.Join(temp, "home")
	require.NoError(t, os.Mkdir(unpacked, 0o755))
	for _, file := range packages {
		unpack(t, file, unpacked)
	}
	scripts, err := filepath.Glob(filepath.Join(unpacked, "bin", "*.sh"))
	require.NoError(t, err)
	for _, script := range scripts {
		require.NoError(t, os.Chmod(script, 0o755))
	}
	if err := os.Rename(unpacked, home); !errors.Is(err, fs.ErrExist) { // another test was faster
		require.NoError(t, err)
	}
}

// unpack copies the distribution's files from a wheel or a source package.
func unpack(t *testing.T, file, home string) {
	t.Helper()
	if strings.HasSuffix(file, ".tar.gz") {
		output, err := exec.CommandContext(t.Context(), "tar", "-xzf", file, "-C", home,
			"--strip-components", "2", "--exclude", "opt", "--wildcards", "*/deps/*").CombinedOutput()
		require.NoError(t, err, "%s", output)
		return
	}
	wheel, err := zip.OpenReader(file)
	require.NoError(t, err)
	defer func() { require.NoError(t, wheel.Close()) }()
	for _, dir := range []string{"bin", "conf", "lib"} {
		files, err := fs.Sub(wheel, "pyflink/"+dir)
		require.NoError(t, err)
		if _, err := fs.Stat(files, "."); err == nil {
			require.NoError(t, os.CopyFS(filepath.Join(home, dir), files))
		}
	}
}

// logging has the times that package javalog knows, and all steps of the
// election, including those of a shutdown.
const logging = `
shutdownHook = disable
rootLogger.level = INFO
rootLogger.appenderRef.console.ref = console
appender.console.name = console
appender.console.type = CONSOLE
appender.console.layout.type = PatternLayout
appender.console.layout.pattern = %d{HH:mm:ss.SSS} %p %c{1} - %m%n
logger.election.name = org.apache.flink.runtime.leaderelection
logger.election.level = DEBUG
`

// script runs a start script of a release in the foreground, until the test
// ends.
func (d distribution) script(c *cluster, name, script string, o options, args ...string) *process {
	t := c.t
	t.Helper()
	defaults, err := os.ReadFile(filepath.Join(d.home, "conf", "config.yaml"))
	require.NoError(t, err)
	flags := append(regexp.MustCompile(`--add-\S+`).FindAllString(string(defaults), -1),
		"-XX:+UseSerialGC", "-Duser.timezone=UTC", "-Djava.io.tmpdir="+t.TempDir(), startupTimeout)
	var config []byte
	for key, value := range o.with(options{"env.java.opts.all": strings.Join(flags, " ")}) {
		config = fmt.Appendf(config, "%s: %q\n", key, value)
	}
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "config.yaml"), config, 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(dir, "log4j-console.properties"), []byte(logging), 0o600))

	cmd := exec.CommandContext(context.WithoutCancel(t.Context()), filepath.Join(d.home, "bin", script),
		append([]string{"start-foreground"}, args...)...)
	cmd.Env = append(os.Environ(), "JAVA_HOME="+javabuild.HostHome, "JAVA_TOOL_OPTIONS=-XX:TieredStopAtLevel=1", "FLINK_LIB_DIR="+d.lib(t),
		"FLINK_CONF_DIR="+dir, "FLINK_LOG_DIR="+dir, "FLINK_PID_DIR="+dir, "FLINK_PLUGINS_DIR="+t.TempDir())
	return c.run(name, cmd)
}

// lib returns a copy of the release's lib/, with the job and perhaps the
// plug-in.
func (d distribution) lib(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	jars, err := filepath.Glob(filepath.Join(d.home, "lib", "*.jar"))
	require.NoError(t, err)
	if d.plugin != "" {
		jars = append(jars, d.plugin)
	}
	for _, jar := range jars {
		require.NoError(t, os.Symlink(jar, filepath.Join(dir, filepath.Base(jar))))
	}
	file, err := os.Create(filepath.Join(dir, "count.jar"))
	require.NoError(t, err)
	job := zip.NewWriter(file)
	require.NoError(t, errors.Join(job.AddFS(os.DirFS(d.classpath)), job.Close(), file.Close()))
	return dir
}
