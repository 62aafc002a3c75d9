package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/candidate"
	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/internal/lib/sse"
	"github.com/leadership-journal/journald/internal/nats/natsapi"
	"github.com/leadership-journal/journald/internal/testenv/wait"
	"github.com/leadership-journal/journald/journal/natslog"
)

const shards = 100

// startShards runs a candidate for all shards, and returns the number that it leads.
func startShards(t *testing.T, server, name string) (*atomic.Int32, func()) {
	ctx, cancel := context.WithCancel(t.Context())
	config := candidate.Config{Name: name, Incarnation: "1", Address: "http://" + name, Logger: slog.New(slog.DiscardHandler)}
	for i := range shards {
		config.Components = append(config.Components, fmt.Sprint("shard-", i))
	}
	var err error
	config.Client, err = client.Open(ctx, client.Options{Server: server, Group: "g", Logger: config.Logger})
	require.NoError(t, err)

	leads := &atomic.Int32{}
	ended := make(chan error, 1)
	go func() {
		ended <- candidate.Run(ctx, config, candidate.Callbacks{OnGranted: func(ctx context.Context, _ *candidate.Term) error {
			leads.Add(1)
			<-ctx.Done()
			leads.Add(-1)
			return nil
		}})
	}()
	stop := sync.OnceFunc(func() {
		cancel()
		require.NoError(t, <-ended)
		require.NoError(t, config.Client.Close())
	})
	t.Cleanup(stop)
	return leads, stop
}

func awaitLoads(t *testing.T, want int32, loads ...*atomic.Int32) {
	t.Helper()
	for _, load := range loads {
		wait.Until(t, fmt.Sprint("the load is ", want), func() bool { return load.Load() == want })
	}
}

// See rule Batches and rule Balance.
func TestShardsAreSpreadInBatches(t *testing.T) {
	config := filepath.Join(t.TempDir(), "journald.yaml")
	require.NoError(t, os.WriteFile(config, []byte("groups: [{name: g, policy: {election: managed, balance: even, lease: {duration: 2m}}}]"), 0o600))
	s := serve(t, "--data", t.TempDir(), "--config", config, "--nats-listen", "127.0.0.1:0")
	a, stopA := startShards(t, s.url, "a")
	awaitLoads(t, shards, a)
	b, _ := startShards(t, s.natsURL(), "b")
	awaitLoads(t, shards/2, a, b)
	yields := s.must("get", "events", "g", "--kind", "yield", "-o", "json")
	require.Equal(t, shards/2, strings.Count(yields, `"balances"`))
	require.Contains(t, yields, "a leads 100 components, and b leads 0")
	s.must("pause", "g", "--reason", "test")
	stopA()
	require.Contains(t, oneLine(s.run("why", "g/shard-99", "--candidate", "b").out), "pause")
	s.must("resume", "g", "--reason", "test")
	awaitLoads(t, shards, b)

	// Each hand-over is one record (rule HandOverRecord), and all readers find the end of the term in it.
	require.NotContains(t, s.must("get", "events", "g", "--kind", "revoke", "-o", "json"), "leadership.revoke")
	require.Contains(t, s.must("history", "g/shard-0"), "yielded")
	require.Contains(t, s.must("replay", "g/shard-0"), "yielded")
	require.Contains(t, oneLine(s.must("why", "g/shard-0")), "(yielded), and granted leadership to b")
	s.awaitText("/metrics", `component="shard-0",group="g",reason="yielded"} 1`)
	wait.For{Every: 100 * time.Millisecond}.Until(t, "the bucket has followed", func() bool { return s.run("verify").code == 0 })

	// A stream of standings leaves out the terms that stay as they are.
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.url+"/v1/groups/g/candidates/b/watch", nil)
	require.NoError(t, err)
	request.Header.Set("Prefer", "changes")
	watch, err := http.DefaultClient.Do(request)
	require.NoError(t, err)
	defer watch.Body.Close()
	standings := sse.NewReader(watch.Body, func() {})
	first, err := standings.Next()
	require.NoError(t, err)
	require.Equal(t, shards, strings.Count(first.Data, `"epoch"`))
	s.must("publish", "health", "g", "candidate=b", "incarnation=1", "check=disk", "status=pass", "run=1")
	next, err := standings.Next()
	require.NoError(t, err)
	require.Equal(t, "changes", next.Name)
	require.Contains(t, next.Data, `"health":"pass"`)
	require.NotContains(t, next.Data, `"terms"`)

	// A released client reads this metadata when it connects, and then asks journald.
	conn, err := nats.Connect(s.natsURL())
	require.NoError(t, err)
	defer conn.Close()
	js, err := jetstream.New(conn)
	require.NoError(t, err)
	stream, err := js.Stream(t.Context(), natslog.Name)
	require.NoError(t, err)
	require.NotEmpty(t, stream.CachedInfo().Config.Metadata[natsapi.GatewayMetadata])

	request, err = http.NewRequestWithContext(t.Context(), http.MethodGet, "http://journald/v1/groups/g/components/shard-0/leader", nil)
	require.NoError(t, err)
	response, err := natsapi.Transport{Conn: conn}.RoundTrip(request)
	require.NoError(t, err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	require.NoError(t, err)
	require.Contains(t, string(body), `"candidate":"b"`)
}
