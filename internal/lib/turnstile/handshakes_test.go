package turnstile

import (
	"context"
	"crypto/tls"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestHandshakesPassInSmallRoundsUntilTheirClientsGiveUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		unlock := make(chan struct{})
		defer close(unlock)
		config := &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return &tls.Config{}, nil }}
		(&Pacer{awaitLocks: func() { <-unlock }, weight: handshakeWeight}).pace(config)

		for _, round := range []int{16, 4} { // the second is that of a lasting crowd
			for range round {
				_, err := config.GetConfigForClient(&tls.ClientHelloInfo{})
				require.NoError(t, err)
			}
			began := time.Now()
			_, err := config.GetConfigForClient(&tls.ClientHelloInfo{})
			require.ErrorIs(t, err, context.DeadlineExceeded)
			require.Equal(t, 5*time.Second, time.Since(began))
			unlock <- struct{}{}
			synctest.Wait()
		}
	})
}
