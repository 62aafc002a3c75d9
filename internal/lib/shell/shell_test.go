package shell_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/shell"
)

func TestTexts(t *testing.T) {
	const include = "journald include --reason TEXT"
	for _, c := range [][2]string{
		{shell.Command(include, "shop", "web-1.eu:80/a_b@c%20+,=d"), "journald include shop web-1.eu:80/a_b@c%20+,=d --reason TEXT"},
		{shell.Command(include, "shop", "web 1"), "journald include shop 'web 1' --reason TEXT"},
		{shell.Command(include, "shop", "--server=x"), "journald include --reason TEXT -- shop --server=x"},
		{shell.Command(include), include},
		{shell.Command("journald accept-loss", "7"), "journald accept-loss 7"},
		{shell.Join("", "=ls", "it's", "né"), `'' '=ls' 'it'\''s' 'né'`},
		{shell.Join("a`b", "a\x15b", "a\nb", "\xff", "\u202e"), "NAME NAME NAME NAME NAME"},
		{shell.Join("session=a`b", "a b=`"), "session=NAME NAME"},
		{shell.File("-"), "-"},
		{shell.File("-a b"), "'./-a b'"},
		{shell.Unquoted("web-1"), "web-1"},
		{shell.Unquoted("web 1"), "NAME"},
	} {
		require.Equal(t, c[1], c[0])
	}
}

func TestPastedWordsArriveUnchanged(t *testing.T) {
	texts := []string{"", "web $(touch pasted)", "'; touch pasted; '", `\'$HOME"`, "http://h/?a=1&b=2", "{a,b}", "!!", "=ls", "a > b", "''"}
	for c := ' '; c <= '~'; c++ {
		if c != '`' {
			texts = append(texts, string(c), string(c)+"a", "a"+string(c)+"b")
		}
	}
	dir := t.TempDir()
	sh := exec.CommandContext(t.Context(), "sh")
	sh.Dir, sh.Stdin = dir, strings.NewReader(`printf '%s\n' `+shell.Join(texts...))
	out, err := sh.CombinedOutput()
	require.NoError(t, err, "%s", out)
	require.Equal(t, strings.Join(texts, "\n")+"\n", string(out))
	created, err := os.ReadDir(dir)
	require.NoError(t, err)
	require.Empty(t, created)
}
