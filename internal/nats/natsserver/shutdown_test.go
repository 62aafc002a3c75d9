//go:build unix

package natsserver

import (
	"bytes"
	"context"
	"log/slog"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal"
)

// stallingLog holds up a server's shutdown until the channel is closed.
type stallingLog chan struct{}

func (l stallingLog) Write(text []byte) (int, error) {
	if bytes.Contains(text, []byte("Initiating JetStream Shutdown")) {
		<-l
	}
	return len(text), nil
}

func TestDirectoryStaysLockedUntilTheServerHasStopped(t *testing.T) {
	dir, log := t.TempDir(), make(stallingLog)
	resume := sync.OnceFunc(func() { close(log) })
	defer resume()
	s, err := New(Options{Dir: dir, MaxStore: 1 << 20, Logger: slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug}))})
	require.NoError(t, err)
	require.NoError(t, s.Start(t.Context()))

	ended, cancel := context.WithCancel(t.Context())
	cancel()
	require.ErrorIs(t, s.Shutdown(ended), context.Canceled)
	_, err = lockDir(dir)
	require.ErrorIs(t, err, journal.ErrOccupied)

	resume()
	require.NoError(t, s.Shutdown(t.Context()))
	unlock, err := lockDir(dir)
	require.NoError(t, err)
	require.NoError(t, unlock())
}
