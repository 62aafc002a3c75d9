//go:build servers

// Package heartbeats_test measures the cost of heartbeats for a journald
// process.
package heartbeats_test

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/client"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/wire/protocol"
	"github.com/leadership-journal/journald/journal/alive"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/test/testenv/journald"
)

const (
	candidates    = 10_000
	components    = candidates / 3
	holderRenews  = 3 * time.Second // as package candidate does with renewEvery: 5s
	standbyRenews = 7500 * time.Millisecond
	warmup        = 2 * standbyRenews // until journald has seen every key
	measured      = 4 * standbyRenews
	connections   = 500 // shared, for NATS; HTTP uses one per candidate
)

var bin journald.Program

func TestMain(m *testing.M) { os.Exit(bin.Run(m)) }

const configuration = `
groups:
  - name: g
    policy: {election: managed, lease: {duration: 15s, renewEvery: 5s, releaseWithin: 15s}}
`

// BenchmarkHeartbeats measures the processor time that journald, including its
// NATS server, needs while 10,000 candidates of a managed group renew their
// heartbeat keys, a third of them as leaders. It fails if the renewals add
// records to the journal. It runs for 30 s, independent of b.N.
func BenchmarkHeartbeats(b *testing.B) {
	b.Run("http", func(b *testing.B) { measure(b, overHTTP) })
	b.Run("nats", func(b *testing.B) { measure(b, overNATS) })
}

// renew writes a candidate's key, and returns the new revision.
type renew func(ctx context.Context, revision uint64) (uint64, error)

func measure(b *testing.B, connect func(*testing.B, *journald.Process) func(i int) renew) {
	dir := b.TempDir()
	file := filepath.Join(dir, "journald.yaml")
	require.NoError(b, os.WriteFile(file, []byte(configuration), 0o600))
	p := bin.Start(b, "--config", file, "--data", filepath.Join(dir, "data"),
		"--nats-listen", "127.0.0.1:0")
	renewals := connect(b, p)
	var all renewers
	ctx, cancel := context.WithCancel(b.Context())
	began := time.Now()
	for i := range candidates {
		interval := standbyRenews
		if i < components {
			interval = holderRenews
		}
		all.ended.Go(func() {
			all.run(ctx, began.Add(interval*time.Duration(i%components)/components), interval, renewals(i))
		})
	}
	join(b, p)
	sleepUntil(ctx, time.Now().Add(warmup))
	all.takeLatencies()
	records, cpu, start := lastSequence(b, p), p.CPU(), time.Now()
	sleepUntil(ctx, start.Add(measured))
	took, cores := all.takeLatencies(), (p.CPU()-cpu).Seconds()/time.Since(start).Seconds()
	var added api.Records
	require.NoError(b, journald.NewClient().Get(b.Context(), fmt.Sprint(p.URL(), "/v1/events?from=seq:", records+1), &added))
	for _, r := range added.Records { // the checkpoint of the joins may come this late
		require.Equal(b, "checkpoint", r.Kind, "heartbeats must not add records: %s", r.Event)
	}
	cancel()
	all.ended.Wait()
	require.NoError(b, errors.Join(all.errs...))
	b.ReportMetric(float64(len(took))/float64(components*int(measured/holderRenews+2*measured/standbyRenews)), "x-of-due-renewals")
	slices.Sort(took)
	b.ReportMetric(cores, "cores")
	b.ReportMetric(float64(len(took))/measured.Seconds(), "renewals/s")
	b.ReportMetric(took[len(took)/2].Seconds()*1000, "p50-ms")
	b.ReportMetric(took[len(took)*99/100].Seconds()*1000, "p99-ms")
	b.ReportMetric(float64(p.Resident()>>20), "MiB")
}

// join adds three candidates per component, and confirms the leaders, who would otherwise raise NoLeader.
func join(b *testing.B, p *journald.Process) {
	b.Helper()
	client := journald.NewClient()
	for first := 0; first < candidates; first += 1000 {
		var events []string
		for i := range 1000 {
			events = append(events,
				fmt.Sprintf(`{"kind":"join","group":"g","candidate":"k%d","incarnation":"1","components":["c%d"]}`,
					first+i, (first+i)%components))
		}
		_, err := client.Do(b.Context(), http.MethodPost, p.URL()+"/v1/events?wait=applied",
			[]byte("["+strings.Join(events, ",")+"]"))
		require.NoError(b, err)
	}
	for i := range components {
		c := component(b, client, p, i)
		for ; c.Term == nil; c = component(b, client, p, i) {
			sleepUntil(b.Context(), time.Now().Add(50*time.Millisecond))
		}
		_, err := client.Do(b.Context(), http.MethodPost, p.URL()+"/v1/events?wait=applied", fmt.Appendf(nil,
			`{"kind":"confirm","group":"g","component":"c%d","candidate":%q,"session":%q,"address":"http://leader"}`,
			i, c.Term.Candidate, c.Term.Session))
		require.NoError(b, err)
	}
}

func component(b *testing.B, client *journald.Client, p *journald.Process, i int) (c api.Component) {
	text, err := client.Do(b.Context(), http.MethodGet,
		fmt.Sprintf("%s/v1/groups/g/components/c%d", p.URL(), i), nil)
	require.NoError(b, err)
	require.NoError(b, json.Unmarshal(text, &c))
	return c
}

// lastSequence returns the sequence of the newest record.
func lastSequence(b *testing.B, p *journald.Process) uint64 {
	b.Helper()
	text, err := journald.NewClient().Do(b.Context(), http.MethodGet, p.URL()+"/v1/groups/g", nil)
	require.NoError(b, err)
	var g api.Group
	require.NoError(b, json.Unmarshal(text, &g))
	return g.Sequence
}

// sleepUntil waits until at. It returns false if ctx is done first.
func sleepUntil(ctx context.Context, at time.Time) bool {
	timer := time.NewTimer(time.Until(at))
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// renewers renews the heartbeats of the candidates and measures the latencies.
type renewers struct {
	ended sync.WaitGroup

	mu        sync.Mutex
	latencies []time.Duration
	errs      []error
}

// run renews one key periodically, starting at the given time.
func (l *renewers) run(ctx context.Context, at time.Time, interval time.Duration, renew renew) {
	revision := uint64(0)
	for ; sleepUntil(ctx, at); at = at.Add(interval) {
		sent := time.Now()
		newer, err := renew(ctx, revision)
		if ctx.Err() != nil {
			return
		}
		l.mu.Lock()
		l.latencies = append(l.latencies, time.Since(sent))
		l.mu.Unlock()
		if err != nil {
			l.mu.Lock()
			l.errs = append(l.errs, err)
			l.mu.Unlock()
			return
		}
		revision = newer
	}
}

// takeLatencies returns the latencies of the renewals since its last call.
func (l *renewers) takeLatencies() []time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	taken := l.latencies
	l.latencies = nil
	return taken
}

// overHTTP gives every candidate its own persistent connection.
func overHTTP(b *testing.B, p *journald.Process) func(int) renew {
	address := strings.TrimPrefix(p.URL(), "http://")
	return func(i int) renew {
		var conn net.Conn
		var in *bufio.Reader
		b.Cleanup(func() {
			if conn != nil {
				require.NoError(b, conn.Close())
			}
		})
		return func(ctx context.Context, revision uint64) (uint64, error) {
			if conn == nil {
				var err error
				if conn, err = new(net.Dialer).DialContext(ctx, "tcp", address); err != nil {
					return 0, err
				}
				in = bufio.NewReaderSize(conn, 1024)
			}
			var out bytes.Buffer
			body := fmt.Sprintf(`{"incarnation":"1","revision":%d,"lease":"15s","run":7}`, revision)
			fmt.Fprintf(&out,
				"PUT /v1/groups/g/candidates/k%d/alive HTTP/1.1\r\nHost: %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%s",
				i, address, len(body), body)
			if _, err := conn.Write(out.Bytes()); err != nil {
				return 0, err
			}
			return readRevision(in)
		}
	}
}

// readRevision reads the new revision.
func readRevision(in *bufio.Reader) (uint64, error) {
	response, err := http.ReadResponse(in, nil)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return 0, errors.Join(fmt.Errorf("status %d: %s", response.StatusCode, text), err)
	}
	var r protocol.HeartbeatResult
	err = json.Unmarshal(text, &r)
	return r.Revision, err
}

// overNATS gives every candidate a bucket, on a connection that it shares.
func overNATS(b *testing.B, p *journald.Process) func(int) renew {
	var clients []client.Client
	for range connections {
		c, err := client.Open(b.Context(), client.Options{Server: p.NATS(), Group: "g", Logger: slog.New(slog.DiscardHandler)})
		require.NoError(b, err)
		b.Cleanup(func() { require.NoError(b, c.Close()) })
		clients = append(clients, c)
	}
	return func(i int) renew {
		key := alive.Key{Group: "g", Candidate: fmt.Sprint("k", i)}
		beat := alive.Heartbeat{Incarnation: "1", Lease: policy.Duration(15 * time.Second), Run: 7}
		return func(ctx context.Context, revision uint64) (uint64, error) {
			return clients[i%connections].Renew(ctx, key, beat, revision)
		}
	}
}
