//go:build servers

package failover_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"
)

// BenchmarkBucketInAFailover is [BenchmarkMass] with the time until a watcher of the bucket
// leaders has seen the last new leader. The baseline is the time until that leader works.
func BenchmarkBucketInAFailover(b *testing.B) {
	for _, components := range []int{1000, 10_000} {
		b.Run(strconv.Itoa(components), func(b *testing.B) {
			p := bin.Start(b, append(serveArgs(b, "defaults: {policy: {"+managed+"}}"), "--nats-listen", "127.0.0.1:0")...)
			f := newJournaldFleet(b, components, p)
			f.add()
			f.readUntil(func(fact) bool { return f.leads[0] == components })
			for _, fault := range []string{"stop", "health"} {
				var shown, working []time.Duration
				for range 3 {
					f.add()
					seen := watchBucket(b, p.NATS(), components, len(f.processes)-1)
					f.awaitRest()
					took, _ := f.measure(fault)
					shown, working = append(shown, (<-seen).Sub(f.began)), append(working, took)
					f.awaitRest()
				}
				compare(b, fault, percentile(shown, 50), percentile(working, 50))
			}
		})
	}
}

// watchBucket sends the time at which the bucket has shown a process as the confirmed leader of all components.
func watchBucket(b *testing.B, server string, components, process int) <-chan time.Time {
	b.Helper()
	conn, err := nats.Connect(server)
	require.NoError(b, err)
	js, err := jetstream.New(conn)
	require.NoError(b, err)
	bucket, err := js.KeyValue(b.Context(), "leaders")
	require.NoError(b, err)
	watcher, err := bucket.WatchAll(b.Context(), jetstream.UpdatesOnly())
	require.NoError(b, err)

	seen := make(chan time.Time, 1)
	go func() {
		defer conn.Close()
		shown, leader := map[string]bool{}, fmt.Sprintf(`"candidate":"p%d-`, process)
		for entry := range watcher.Updates() {
			if text := string(entry.Value()); strings.Contains(text, `"confirmed"`) && strings.Contains(text, leader) {
				shown[entry.Key()] = true
			}
			if len(shown) == components {
				break
			}
		}
		seen <- time.Now()
	}()
	return seen
}
