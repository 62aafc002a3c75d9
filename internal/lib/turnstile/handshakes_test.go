package turnstile

import (
	"context"
	"crypto/tls"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"
)

func TestNoHandshakeIsMadeForAClientThatHasGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		made := 0
		config := &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			made++
			return &tls.Config{}, nil
		}}
		(&Pacer{awaitLocks: func() { <-t.Context().Done() }, weight: handshakeWeight}).pace(config)
		began := time.Now()
		var err error
		for err == nil {
			_, err = config.GetConfigForClient(&tls.ClientHelloInfo{})
		}
		require.ErrorIs(t, err, context.DeadlineExceeded)
		require.Equal(t, 5*time.Second, time.Since(began))
		require.Equal(t, 16, made)
	})
}
