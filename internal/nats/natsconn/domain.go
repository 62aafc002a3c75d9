package natsconn

import (
	"strings"

	"github.com/nats-io/nats.go/jetstream"
)

// InDomain returns the subject under which a request to $JS.API, or a write to
// $KV, reaches the JetStream domain of js. Neither passes a leaf node as it is.
func InDomain(js jetstream.JetStream, subject string) string {
	domain := js.Options().Domain
	if domain == "" {
		return subject
	}
	return "$JS." + domain + ".API." + strings.TrimPrefix(subject, jetstream.DefaultAPIPrefix)
}
