//go:build servers

package clients_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv/docpage"
)

const clientsPage = "../../../docs/reference/clients.md"

// blocks returns the code blocks of a page in a language.
func blocks(t *testing.T, page, language string) []string {
	t.Helper()
	all := docpage.Blocks(t, page, language)
	require.NotEmpty(t, all)
	return all
}

// TestExamples runs the commands of each page in order, and compares their
// output. An ellipsis stands for any text.
func TestExamples(t *testing.T) {
	t.Parallel()
	_, err := exec.LookPath("curl")
	require.NoError(t, err, "install it with `apt-get install -y --no-install-recommends curl`")
	for _, page := range []string{clientsPage, "../../../docs/reference/http-conventions.md"} {
		t.Run(filepath.Base(page), func(t *testing.T) { runExamples(t, page) })
	}
}

func runExamples(t *testing.T, page string) {
	t.Helper()
	j := program.Start(t, "--data", t.TempDir())
	for _, block := range blocks(t, page, "console") {
		command, ok := strings.CutPrefix(block, "$ ")
		require.True(t, ok, block)
		// continuation lines are indented
		end := regexp.MustCompile(`\n[^ ]`).FindStringIndex(command)
		require.NotNil(t, end, "the example shows no output: %s", command)
		command, want := command[:end[0]], command[end[0]:]
		run := exec.CommandContext(t.Context(), "bash", "-c", command)
		run.Env = append(os.Environ(), "JOURNALD_SERVER="+j.URL())
		run.Stderr = t.Output()
		got, err := run.Output()
		require.NoError(t, err, command)
		pattern := strings.ReplaceAll(regexp.QuoteMeta(strings.TrimSpace(want)), "…", ".*")
		require.Regexp(t, "^"+pattern+"$", strings.TrimSpace(string(got)), command)
	}
}

// TestJavaExample compiles the example for Java.
func TestJavaExample(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "Example.java")
	source := `import io.github.leadershipjournal.client.*;
interface Elector { void release(String component); void contend(String component); }
class Example { static void run(Elector elector, String session, long czxid) {
` + strings.Join(blocks(t, clientsPage, "java"), "\n") + "}}\n"
	require.NoError(t, os.WriteFile(file, []byte(source), 0o600))
	output, err := exec.CommandContext(t.Context(), "javac", "-Xlint:all",
		"-Werror", "-cp", classes, "-d", dir, file).CombinedOutput()
	require.NoError(t, err, string(output))
}
