package main

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/utf8text"
)

func requireExit(t *testing.T, got result, code int, text string) {
	t.Helper()
	require.Equal(t, code, got.code, "%s%s", got.out, got.err)
	require.Contains(t, got.out+got.err, text)
}

// fromPowerShell returns a text as the > of Windows PowerShell saves it.
func fromPowerShell(t *testing.T, text string) string {
	text = strings.ReplaceAll(strings.ReplaceAll(text, "\r\n", "\n"), "\n", "\r\n")
	encoded, err := utf8text.EncodeLike([]byte{0xff, 0xfe}, "\ufeff"+text)
	require.NoError(t, err)
	return encoded
}

// sealedJournal returns a server with a few sealed records.
func sealedJournal(t *testing.T, args ...string) *testServer {
	t.Helper()
	s := serveSealing(t, time.Millisecond, args...)
	s.must("publish", "grant", "demo/web", "candidate=web-1", "session=S1")
	s.must("publish", "confirm", "demo/web", "candidate=web-1", "session=S1", "address=http://web-1")
	s.await("/v1/checkpoint?from=3")
	return s
}
