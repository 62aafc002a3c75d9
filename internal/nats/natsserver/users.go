package natsserver

import (
	"fmt"

	"github.com/nats-io/nkeys"
)

// users are the two NATS users of a server that doesn't authenticate its
// clients. NATS attaches permissions to users, so it takes two to restrict
// network clients without restricting this process. Their keys are generated at
// every start and never stored.
type users struct {
	// inProcessPublicKey is the public key of this process's user, which may do
	// everything.
	inProcessPublicKey string
	// signNonce answers the server's challenge with this process's private key.
	signNonce func(nonce []byte) ([]byte, error)
	// networkPublicKey is the public key of the user that the server assigns to
	// clients without credentials. Its private key is not needed.
	networkPublicKey string
}

func newUsers() (users, error) {
	owner, err := nkeys.CreateUser()
	if err != nil {
		return users{}, fmt.Errorf("make a key for this process: %w", err)
	}
	network, err := nkeys.CreateUser()
	if err != nil {
		return users{}, fmt.Errorf("make a key for network clients: %w", err)
	}

	u := users{signNonce: owner.Sign}
	u.inProcessPublicKey, err = owner.PublicKey()
	if err == nil {
		u.networkPublicKey, err = network.PublicKey()
	}
	if err != nil {
		return users{}, fmt.Errorf("make keys of users: %w", err)
	}
	return u, nil
}
