package utf8text_test

import (
	"bufio"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/utf8text"
)

func TestEncodings(t *testing.T) {
	for _, file := range []string{
		"aä\n", "\ufeffaä\r\n", "aä\r",
		"\xff\xfea\x00\xe4\x00\r\x00\n\x00", "\xfe\xff\x00a\x00\xe4\x00\n",
	} {
		more, err := utf8text.EncodeLike([]byte(file), "b")
		require.NoError(t, err)
		text, err := utf8text.ReadAll(strings.NewReader(file + more))
		require.NoError(t, err)
		require.Equal(t, "aä\nb", string(text), "%q", file)

		in, err := utf8text.NewReader(bufio.NewReader(strings.NewReader(file)))
		require.NoError(t, err)
		text, err = io.ReadAll(in)
		require.NoError(t, err)
		require.Equal(t, "aä", strings.TrimSpace(string(text)), "%q", file)
	}
}

func TestUTF16NeedsItsMark(t *testing.T) {
	const cause = "UTF-16 without a byte order mark"
	for _, file := range []string{"a\x00\n\x00", "\x00a\x00\n"} {
		_, err := utf8text.ReadAll(strings.NewReader(file))
		require.ErrorContains(t, err, cause)
		_, err = utf8text.NewReader(bufio.NewReader(strings.NewReader(file)))
		require.ErrorContains(t, err, cause)
		require.False(t, utf8text.IsPlain([]byte(file)))
	}
}

// A parser must see invalid UTF-8, and a log that was truncated under its writer begins with zeros.
func TestTextWithoutAMarkIsUnchanged(t *testing.T) {
	for _, file := range []string{"", "a", "\xff", "a\xe4b", "\x00\x00\x00a"} {
		text, err := utf8text.Clean([]byte(file))
		require.NoError(t, err)
		require.Equal(t, file, string(text))
		require.True(t, utf8text.IsPlain([]byte(file)))
	}
}

func TestLineEndsAcrossReads(t *testing.T) {
	for file, hasLoneCR := range map[string]bool{"a\n\nb": false, "a\r\n\r\nb": false, "a\r\rb": true, "a\r\r\nb": true} {
		ends := &utf8text.LineEnds{In: iotest.OneByteReader(strings.NewReader(file))}
		text, err := io.ReadAll(ends)
		require.NoError(t, err)
		require.Equal(t, "a\n\nb", string(text), "%q", file)
		require.Equal(t, hasLoneCR, ends.HasLoneCR(), "%q", file)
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
