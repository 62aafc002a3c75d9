package natslog

import (
	"crypto/tls"
	"crypto/x509"

	"github.com/nats-io/nats.go"

	"github.com/leadership-journal/journald/internal/lib/tlsfile"
)

// secure is [nats.Secure]. If config is from files, each reconnect trusts the
// authorities that they have then.
func secure(config *tls.Config) nats.Option {
	return func(o *nats.Options) error {
		o.RootCAsCB = func() (*x509.CertPool, error) {
			current, err := tlsfile.Current(config)
			if current == nil {
				return config.RootCAs, err
			}
			return current.RootCAs, err
		}
		return nats.Secure(config)(o)
	}
}
