package main

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/cmd/journald/internal/cli"
)

// paste gives the suggested command in a text to a shell, and returns the arguments that journald gets from it.
func paste(t *testing.T, text, verb string) []string {
	t.Helper()
	command := regexp.MustCompile("`(journald " + verb + " [^`]*)`").FindStringSubmatch(text)
	require.NotNil(t, command, text)
	sh := exec.CommandContext(t.Context(), "sh", "-c", `journald() { printf '%s\n' "$@"; }; `+command[1])
	sh.Dir = t.TempDir()
	out, err := sh.CombinedOutput()
	require.NoError(t, err, "%s: %s", command[1], out)
	return strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
}

func TestSuggestedCommandsCanBePasted(t *testing.T) {
	t.Parallel()
	s := serve(t, "--data", t.TempDir())
	for group, name := range map[string]string{"a": "web $(touch pasted)", "b": "it's http://h/?a&b", "c": "--dry-run", "-d": "web"} {
		subject := group + "/web"
		s.must("publish", "--", "join", group, "candidate="+name, "incarnation=1", "components=web")
		s.must("publish", "--", "grant", subject, "candidate="+name, "session="+name)
		s.must("publish", "--", "confirm", subject, "candidate="+name, "session="+name, "address=x")

		s.must(paste(t, s.run("drain", "--reason", "update", "--", name).err, "include")...)
		require.NotContains(t, s.must("get", "candidates"), "excluded", name)

		unknown := paste(t, s.run("exclude", "--reason", "update", "--", group, name+"2").err, "publish")
		require.Contains(t, unknown, "candidate="+name+"2")
		require.Contains(t, s.must(paste(t, s.run("get", "groups", "--", subject).err, "get")...), subject)

		revoke := paste(t, s.run("forget", "--reason", "retired", "--", subject).err, "publish")
		require.Contains(t, s.must(revoke...), "applied", name)
	}

	const file = "a b;c.gz"
	require.Contains(t, s.run("export", "-f", file).err, "gzip > '"+file+"'`")
	require.Equal(t, []string{"check", "a;b"}, paste(t, s.run("check", "a;b/web").err, "check"))
}

func TestSuggestedCommandStaysOnOneLine(t *testing.T) {
	const command = "(`journald include shop reboot --reason TEXT`),"
	require.Equal(t, "it is barred\nuntil\n"+command+"\nor for good", cli.WrapText("it is barred until "+command+" or for good", 16))
}
