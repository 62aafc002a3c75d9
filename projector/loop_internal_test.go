package projector

import (
	"runtime"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestWaitingCallbacksDoNotTakeTurnsWithReaders(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	p := &Projector{loopCallbacks: make(chan func(), 2)}
	var reader sync.WaitGroup
	var done, seen int
	for range cap(p.loopCallbacks) {
		p.loopCallbacks <- func() { done++ }
	}
	p.runCallbacks(func() {
		reader.Go(func() {
			p.mu.RLock()
			defer p.mu.RUnlock()
			seen = done
		})
		runtime.Gosched() // until it waits for the lock
	})
	reader.Wait()
	require.Equal(t, 2, seen)
}
