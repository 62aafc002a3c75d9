package turnstile

import (
	"context"
	"crypto/tls"
	"fmt"
)

// handshakeWeight is about the cost of a TLS handshake with an RSA key, in requests.
const handshakeWeight = 32

// PaceHandshakes changes a config with GetConfigForClient, so that its handshakes pass in rounds. A sender that abandons
// a request comes back on a new connection, and thousands of handshakes at once would hold up all others for seconds.
//
// They have a pacer of their own, so that requests on open connections do not wait for them. A client takes a place
// only after it has sent its hello, and loses it when it has probably given up.
func PaceHandshakes(config *tls.Config) {
	(&Pacer{awaitLocks: func() {}, weight: handshakeWeight}).pace(config)
}

func (p *Pacer) pace(config *tls.Config) {
	next := config.GetConfigForClient
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		ctx, cancel := context.WithTimeout(context.Background(), senderTimeout) //nolint:forbidigo // that of hello outlives this call
		defer cancel()
		if err := p.Pass(ctx); err != nil {
			return nil, fmt.Errorf("wait among many handshakes: %w", err)
		}
		return next(hello)
	}
}
