//go:build long || servers

package notify

import (
	"context"
	"testing"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/journal/stream"
)

func TestDroppedRequestIsRepeated(t *testing.T) {
	t.Parallel()
	log, err := stream.Open(t.Context(), stream.Options{Embedded: &stream.Embedded{Dir: t.TempDir(), MaxStore: 256 << 20}, Instance: "test"})
	require.NoError(t, err)
	defer func() { require.NoError(t, log.Close(t.Context())) }()

	p, wasDropped := &positions{js: log.JetStream(), replicas: 1}, false
	require.NoError(t, p.create(t.Context(), "r", position{}))
	require.NoError(t, p.use(t.Context(), "read", func(ctx context.Context, _ jetstream.KeyValue) error {
		if wasDropped {
			return nil
		}
		wasDropped = true
		<-ctx.Done()
		return ctx.Err()
	}))
}
