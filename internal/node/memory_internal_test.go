//go:build servers

package node

import (
	"context"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/test/testenv/wait"
)

// By itself the runtime would not collect again for two minutes.
func TestMemoryIsGivenBackAfterABurst(t *testing.T) {
	held := func() uint64 {
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		return m.HeapSys - m.HeapReleased
	}
	burst := make([]byte, 4*smallHeap)
	runtime.GC()
	peak := held()
	runtime.KeepAlive(burst)

	n := newNode(&Config{Settings: Local("a", t.TempDir(), 256<<20), Environment: func(string) string { return "" }})
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- n.limitMemory(ctx) }()
	began, requests := time.Now(), 10 // which go on for a while, but cause no collection
	wait.For{AtMost: 2 * time.Minute, Every: time.Second}.Until(t, "the heap has shrunk", func() bool {
		if requests--; requests >= 0 {
			runtime.KeepAlive(make([]byte, smallHeap/7))
		}
		return held() < peak-smallHeap
	})
	require.Greater(t, time.Since(began), 2*quietAfter, "not under load")
	cancel()
	require.NoError(t, <-ended)
}
