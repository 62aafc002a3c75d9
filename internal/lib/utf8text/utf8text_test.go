package utf8text_test

import (
	"bufio"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/utf8text"
)

func TestEncodings(t *testing.T) {
	for _, file := range []string{
		"aä\n", "\ufeffaä\r\n", "aä\r",
		"\xff\xfea\x00\xe4\x00\r\x00\n\x00", "\xfe\xff\x00a\x00\xe4\x00\n", "a\x00\xe4\x00\n\x00", "\x00a\x00\xe4\x00\n",
	} {
		more, err := utf8text.EncodeLike([]byte(file), "b")
		require.NoError(t, err)
		text, err := utf8text.ReadAll(strings.NewReader(file + more))
		require.NoError(t, err)
		require.Equal(t, "aä\nb", string(text), "%q", file)

		text, err = io.ReadAll(utf8text.NewReader(bufio.NewReader(strings.NewReader(file))))
		require.NoError(t, err)
		require.Equal(t, "aä", strings.TrimSpace(string(text)), "%q", file)
	}
}

func TestRefusedFiles(t *testing.T) {
	for file, want := range map[string]string{
		"a\nb\x00\r\x00\n\x00":                      "zero byte in line 2",
		"\xff\xfea\x00b":                            "ends within a character",
		strings.Repeat("a", utf8text.MaxFileSize+1): "more than 16 MiB",
	} {
		_, err := utf8text.ReadAll(strings.NewReader(file))
		require.ErrorContains(t, err, want)
	}
}
