package alive

import (
	"context"

	"github.com/nats-io/nats.go"
)

// Request sends a write request and returns the answer.
type Request func(context.Context, *nats.Msg) (*nats.Msg, error)

// Intercept replaces the function that sends write requests. wrap receives the
// original one.
func (b *Bucket) Intercept(wrap func(Request) Request) { b.request = wrap(b.requests.request) }

// PendingRequests returns the number of requests without an answer.
func (b *Bucket) PendingRequests() int {
	b.requests.mu.Lock()
	defer b.requests.mu.Unlock()
	return len(b.requests.replies)
}
