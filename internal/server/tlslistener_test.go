package server_test

import (
	"crypto/tls"
	"runtime"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/server"
)

func TestOtherWorkRunsBesideACrowdOfHandshakes(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	synctest.Test(t, func(t *testing.T) {
		const crowd, steps = 5000, 5
		var made atomic.Int64
		config := &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			made.Add(1)
			return &tls.Config{}, nil
		}}
		server.NewTLSListener(nil, config)

		var all sync.WaitGroup
		var arrived atomic.Int64
		begin := make(chan struct{})
		for range crowd {
			all.Go(func() {
				<-begin
				arrived.Add(1)
				_, _ = config.GetConfigForClient(&tls.ClientHelloInfo{}) // made counts the successes
			})
		}
		synctest.Wait()
		close(begin)
		for step := 0; step < steps || arrived.Load() < crowd; step++ {
			runtime.Gosched()
		}
		require.Less(t, made.Load(), int64(crowd/2), "a few steps must not wait for the whole crowd")
		all.Wait()
		require.EqualValues(t, crowd, made.Load())
	})
}
