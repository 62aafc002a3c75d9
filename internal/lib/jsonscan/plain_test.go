package jsonscan_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/jsonscan"
)

// plainLength is [jsonscan.PlainLength] byte by byte.
func plainLength(text string) int {
	n := strings.IndexFunc(text, func(c rune) bool { return c < ' ' || c > '~' || c == '"' || c == '\\' })
	if n < 0 {
		return len(text)
	}
	return n
}

func TestPlainEachByteAndPosition(t *testing.T) {
	for c := range 256 {
		for at := range 20 {
			for _, around := range []byte{' ', '~', '!', 'a'} {
				text := []byte(strings.Repeat(string(around), 20))
				text[at] = byte(c)
				require.Equal(t, plainLength(string(text)), jsonscan.PlainLength(text), "%q", text)
			}
		}
	}
}

func FuzzPlain(f *testing.F) {
	f.Add([]byte(`cluster-1","subject":"x`))
	f.Add([]byte("\x00\x7f\x80\xff\"\\"))
	f.Fuzz(func(t *testing.T, text []byte) {
		require.Equal(t, plainLength(string(text)), jsonscan.PlainLength(text), "%q", text)
	})
}
