//go:build servers

package failover_test

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/api/shortform"
	"github.com/leadership-journal/journald/journal/stream"
)

// BenchmarkAppendInACluster measures the processor time of three instances for one event, with 256 callers.
// The baseline is the same text as a message of a stream with three replicas that journald does not read.
func BenchmarkAppendInACluster(b *testing.B) {
	const events, callers, components = 40_000, 256, 100
	members := startCluster(b, "", "--nats-listen", "127.0.0.1:0")
	first := members[0]
	lead(b, first, components)
	js := connect(b, first.NATS())
	_, err := js.CreateStream(b.Context(), jetstream.StreamConfig{Name: "RAW", Subjects: []string{"raw.>"}, Replicas: 3, MaxBytes: 32 << 20})
	require.NoError(b, err)
	l, err := stream.Open(b.Context(), stream.Options{URL: first.NATS(), Existing: true})
	require.NoError(b, err)
	defer func() { require.NoError(b, l.Close(b.Context())) }()

	var next atomic.Int64
	cost := func(send func(component int, text string) error) (each time.Duration) {
		for _, p := range members {
			each -= p.CPU()
		}
		var running sync.WaitGroup
		for range callers {
			running.Go(func() {
				for range events / callers {
					i := int(next.Add(1))
					if err := send(i%components, confirmText(i%components, i+1)); err != nil {
						b.Error(err)
						return
					}
				}
			})
		}
		running.Wait()
		awaitRest(b, first)
		for _, p := range members {
			each += p.CPU()
		}
		return each / events
	}

	raw := cost(func(component int, text string) error {
		e, err := shortform.Decode([]byte(text), time.Now())
		if err != nil {
			return err
		}
		data, err := e.Encode()
		if err == nil {
			_, err = js.Publish(b.Context(), fmt.Sprint("raw.g.", component), data, jetstream.WithMsgID(e.ID))
		}
		return err
	})
	compare(b, "go", cost(func(_ int, text string) error {
		e, err := shortform.Decode([]byte(text), time.Now())
		if err == nil {
			_, err = l.Append(b.Context(), e)
		}
		return err
	}), raw)
	compare(b, "http", cost(func(_ int, text string) error { return post(b.Context(), first, "", text) }), raw)
}
