//go:build unix

package tlsfile_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/lib/tlsfile"
)

// The client CA is a named pipe, which holds Open up after it has looked at
// the files.
func TestRotationDuringLoad(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		files := tlsfile.ServerFiles{ClientCA: filepath.Join(dir, "pipe")}
		files.Certificate, files.Key = newPair(t, dir, "old")
		certificate, key := newPair(t, dir, "rotated")
		ca, _ := newPair(t, dir, "ca")
		text, err := os.ReadFile(ca)
		require.NoError(t, err)
		require.NoError(t, syscall.Mkfifo(files.ClientCA, 0o600))

		var server *tlsfile.Server
		loaded := make(chan error, 1)
		go func() {
			var err error
			server, err = files.Open(slog.New(slog.DiscardHandler))
			loaded <- err
		}()
		pipe, err := os.OpenFile(files.ClientCA, os.O_WRONLY, 0)
		require.NoError(t, err)
		require.NoError(t, os.Rename(certificate, files.Certificate))
		require.NoError(t, os.Rename(key, files.Key))
		require.NoError(t, os.Rename(ca, files.ClientCA))
		_, err = pipe.Write(text)
		require.NoError(t, err)
		require.NoError(t, pipe.Close())
		require.NoError(t, <-loaded)

		sleep.For(t.Context(), time.Minute)
		require.Equal(t, "rotated", server.Certificate().Leaf.Subject.CommonName)
	})
}
