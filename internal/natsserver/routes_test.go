package natsserver

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/testenv"
)

type lockedLog struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (l *lockedLog) Write(text []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(text)
}

func (l *lockedLog) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.text.Reset()
}

func (l *lockedLog) contains(text string) func() bool {
	return func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return strings.Contains(l.text.String(), text)
	}
}

func TestLostPeerDoesNotFloodTheLog(t *testing.T) {
	addresses := testenv.FreeAddresses(t, 2)
	log := &lockedLog{}
	start := func(name, listen, peer string) *Server {
		s, err := New(Options{
			Name: name, Dir: t.TempDir(), MaxStore: 1 << 20,
			Cluster: &Cluster{Name: "journal", Listen: listen, Routes: []string{"nats://" + peer}},
			Logger:  slog.New(slog.NewTextHandler(log, nil)),
		})
		require.NoError(t, err)
		require.NoError(t, s.Start(t.Context()))
		t.Cleanup(func() { require.NoError(t, s.Shutdown(context.WithoutCancel(t.Context()))) })
		return s
	}
	b := start("b", addresses[1], addresses[0])
	a := start("a", addresses[0], addresses[1]) // second, so that its own dial succeeds
	require.Eventually(t, func() bool { return a.server.NumRemotes() == 1 }, time.Minute, 10*time.Millisecond)

	log.reset()
	require.NoError(t, b.Shutdown(t.Context()))
	require.Eventually(t, log.contains("(attempt 1)"), time.Minute, 10*time.Millisecond)
	require.Never(t, log.contains("(attempt 2)"), 3*time.Second, 10*time.Millisecond)
}
