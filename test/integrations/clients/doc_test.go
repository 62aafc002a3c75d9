//go:build servers

package clients_test

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv"
	"github.com/leadership-journal/journald/test/testenv/docpage"
	"github.com/leadership-journal/journald/test/testenv/journald"
	"github.com/leadership-journal/journald/test/testenv/wait"
)

const clientsPage = "../../../docs/reference/api.md"

// blocks returns the code blocks of the page in a language.
func blocks(t *testing.T, language string) []string {
	t.Helper()
	all := docpage.Blocks(t, clientsPage, language)
	require.NotEmpty(t, all)
	return all
}

// TestExamples runs the commands of the page in order, and compares their
// output. An ellipsis stands for any text.
func TestExamples(t *testing.T) {
	t.Parallel()
	_, err := exec.LookPath("curl")
	require.NoError(t, err, "install it with `apt-get install -y --no-install-recommends curl`")
	j := program.Start(t, "--data", t.TempDir())
	for _, block := range blocks(t, "console") {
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
` + strings.Join(blocks(t, "java"), "\n") + "}}\n"
	require.NoError(t, os.WriteFile(file, []byte(source), 0o600))
	output, err := exec.CommandContext(t.Context(), "javac", "-Xlint:all",
		"-Werror", "-cp", classes, "-d", dir, file).CombinedOutput()
	require.NoError(t, err, string(output))
}

// Node's EventSource obeys the standard, by which a status other than 200 is final.
func TestEventSourceExample(t *testing.T) {
	t.Parallel()
	j := program.Start(t, "--data", t.TempDir())
	elect := func(url, name string) {
		_, err := journald.NewClient().Do(t.Context(), http.MethodPost, url+"/v1/groups/demo/components/web/lock",
			fmt.Appendf(nil, `{"candidate":%[1]q,"incarnation":"1","address":%[1]q,"session":%[1]q,"lock":{"kind":"zk","revision":1}}`, name))
		require.NoError(t, err)
	}
	elect(j.URL(), "before")

	var heard testenv.LogBuffer
	source := fmt.Sprintf("const server = %q, use = console.log; setInterval(() => {}, 1000);\n%s", j.URL(), blocks(t, "js")[0])
	node := exec.CommandContext(t.Context(), "node", "--experimental-eventsource", "--eval", source)
	node.Stdout, node.Stderr = &heard, t.Output()
	require.NoError(t, node.Start())
	t.Cleanup(func() { _ = node.Wait() }) // the end of the context has killed it
	hears := func(name string) {
		wait.Until(t, "it hears "+name, func() bool { return strings.Contains(heard.String(), name) })
	}
	hears("before")

	// The new journal is behind the follower's last id, and stays so.
	for range 20 {
		_, err := journald.NewClient().Do(t.Context(), http.MethodPost, j.URL()+"/v1/events",
			[]byte(`{"kind":"ready","group":"demo","component":"web","session":"before","ready":true}`))
		require.NoError(t, err)
	}
	_, err := journald.NewClient().Do(t.Context(), http.MethodPost, j.URL()+"/v1/events",
		[]byte(`{"kind":"revoke","group":"demo","component":"web","session":"before","reason":"lost"}`))
	require.NoError(t, err)
	hears("undefined")
	j.Kill()
	elect(program.Start(t, "--data", t.TempDir(), "--listen", strings.TrimPrefix(j.URL(), "http://")).URL(), "after")
	hears("after")
}
