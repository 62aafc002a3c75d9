package natsconn

import (
	"fmt"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"

	"github.com/leadership-journal/journald/internal/lib/utf8text"
)

// Credentials is [nats.UserCredentials] for a file in any encoding. The file is
// read for each connection, and no error has a secret that stands for its path.
func Credentials(path string) nats.Option {
	user := func() (string, error) {
		text, err := utf8text.ReadSecret(path)
		if err != nil {
			return "", fmt.Errorf("read the NATS credentials: %w", err)
		}
		return nkeys.ParseDecoratedJWT(text)
	}
	sign := func(nonce []byte) ([]byte, error) {
		text, err := utf8text.ReadSecret(path)
		if err != nil {
			return nil, fmt.Errorf("read the NATS credentials: %w", err)
		}
		key, err := nkeys.ParseDecoratedNKey(text)
		if err != nil {
			return nil, fmt.Errorf("read the key in %s: %w", path, err)
		}
		defer key.Wipe()
		return key.Sign(nonce)
	}
	return nats.UserJWT(user, sign)
}
