package stream_test

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/internal/nats/storesize"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/stream"
)

const testMaxStore = 256 << 20

// confirm returns a valid event.
func confirm(id string) journal.Event {
	return journal.Event{
		ID: id, Source: "candidate/jm-1", Group: "flink", Component: "restserver", Time: time.Unix(1700000000, 0).UTC(),
		Data: &journal.Confirm{
			Session: "8f14e45f-ceea-467f-9575-a0c2c7b5d8f1", Candidate: "jm-1", Address: "http://10.0.0.17:8081", Attempt: 1,
		},
	}
}

func confirms(prefix string, n int) []journal.Event {
	events := make([]journal.Event, n)
	for i := range events {
		events[i] = confirm(fmt.Sprintf("%s-%d", prefix, i))
	}
	return events
}

func embedded(dir string) stream.Options {
	return stream.Options{Embedded: &stream.Embedded{Dir: dir, MaxStore: testMaxStore}}
}

func bounded(tb testing.TB, d time.Duration) context.Context {
	tb.Helper()
	ctx, cancel := context.WithTimeout(tb.Context(), d)
	tb.Cleanup(cancel)
	return ctx
}

// open opens a log until the end of the test.
func open(tb testing.TB, opts stream.Options) *stream.Log {
	tb.Helper()
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.NewTextHandler(tb.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))
	}
	l, err := stream.Open(bounded(tb, 30*time.Second), opts)
	require.NoError(tb, err)
	tb.Cleanup(func() { closeLog(tb, l) })
	return l
}

func closeLog(tb testing.TB, l *stream.Log) {
	tb.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(tb.Context()), 20*time.Second)
	defer cancel()
	require.NoError(tb, l.Close(ctx))
}

func all(tb testing.TB, l *stream.Log) []journal.Record {
	tb.Helper()
	records, err := l.Read(bounded(tb, time.Minute), 0, 1<<30)
	require.NoError(tb, err)
	return records
}

func TestEmbeddedOptionsAreChecked(t *testing.T) {
	for want, e := range map[string]stream.Embedded{
		"data directory":      {},
		"nats.listen":         {Dir: "d", Listen: "4222"},
		"70000":               {Dir: "d", Listen: "a:70000"},
		"nats.cluster.name":   {Dir: "d", Cluster: &stream.Cluster{Listen: "a:1"}},
		"nats.cluster.routes": {Dir: "d", Cluster: &stream.Cluster{Name: "c", Listen: "a:1", Routes: []string{"::"}}},
	} {
		_, err := stream.Open(t.Context(), stream.Options{Embedded: &e})
		require.ErrorContains(t, err, want)
	}
	_, err := stream.Open(t.Context(), stream.Options{Embedded: &stream.Embedded{Dir: "d"}, URL: "nats://x"})
	require.ErrorContains(t, err, "exactly one")
	require.NoDirExists(t, "d", "nothing is started")
}

func TestEmbeddedServerRestarts(t *testing.T) {
	dir := t.TempDir()
	l := open(t, embedded(dir))
	require.True(t, l.Durability().Verified)
	require.Empty(t, l.ClientURL())
	_, err := l.Append(bounded(t, 10*time.Second), confirms("a", 10)...)
	require.NoError(t, err)
	closeLog(t, l)

	l = open(t, stream.Options{Embedded: &stream.Embedded{Dir: dir}}) // MaxStore is remembered
	info, err := l.Info(t.Context())
	require.NoError(t, err)
	require.EqualValues(t, testMaxStore/10*7, info.MaxBytes)
	require.EqualValues(t, 10, info.Last)
	acks, err := l.Append(bounded(t, 10*time.Second), confirm("b"), confirm("a-3"))
	require.NoError(t, err)
	require.Equal(t, []journal.Ack{{Sequence: 11}, {Sequence: 4, Duplicate: true}}, acks)
	closeLog(t, l)

	_, err = stream.Open(bounded(t, 10*time.Second), stream.Options{Embedded: &stream.Embedded{Dir: dir, MaxStore: int64(info.Bytes)}})
	require.ErrorContains(t, err, "can't be lowered")
	_, err = stream.Open(bounded(t, 10*time.Second), stream.Options{Embedded: &stream.Embedded{Dir: dir}, MaxBytes: testMaxStore})
	require.ErrorContains(t, err, "does not fit into nats.maxStore")
	largest := storesize.MaxJournal(testMaxStore)
	require.ErrorContains(t, err, fmt.Sprintf("set nats.maxBytes to at most %d", largest))

	l = open(t, stream.Options{Embedded: &stream.Embedded{Dir: dir, MaxStore: 2 * testMaxStore}})
	info, err = l.Info(t.Context())
	require.NoError(t, err)
	require.EqualValues(t, 2*testMaxStore/10*7, info.MaxBytes)
	require.Len(t, all(t, l), 11)
}

func TestDataDirectoryIsLocked(t *testing.T) {
	dir := t.TempDir()
	l := open(t, embedded(dir))
	_, err := stream.Open(bounded(t, 10*time.Second), embedded(dir))
	require.ErrorContains(t, err, "in use by another process")
	closeLog(t, l)
	open(t, embedded(dir))
}

func TestDamagedMaxStore(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, os.WriteFile(filepath.Join(dir, "max-store"), []byte("lots"), 0o600))
	_, err := stream.Open(bounded(t, 10*time.Second), embedded(dir))
	require.ErrorContains(t, err, `holds "lots"`)
}

// Network clients of an embedded server can append, but not delete the journal.
func TestNetworkClients(t *testing.T) {
	opts := embedded(t.TempDir())
	opts.Embedded.Listen = "127.0.0.1:0"
	opts.Logger = slog.New(slog.DiscardHandler)
	l := open(t, opts)
	require.Regexp(t, `^nats://127\.0\.0\.1:\d+$`, l.ClientURL())

	nc, err := nats.Connect(l.ClientURL())
	require.NoError(t, err)
	t.Cleanup(nc.Close)
	js, err := jetstream.New(nc)
	require.NoError(t, err)
	e := confirm("a")
	text, err := e.Encode()
	require.NoError(t, err)
	_, err = js.Publish(t.Context(), e.Subject(), text)
	require.NoError(t, err)
	require.NoError(t, all(t, l)[0].Err)

	denied := bounded(t, 500*time.Millisecond) // the server does not answer forbidden requests
	require.Error(t, js.DeleteStream(denied, stream.Name))
	second := open(t, stream.Options{URL: l.ClientURL(), MaxBytes: 1 << 20}) // another instance
	_, err = second.Append(bounded(t, 10*time.Second), confirm("b"))
	require.NoError(t, err)
	require.Len(t, all(t, l), 2)
}

func TestPortInUse(t *testing.T) {
	opts := embedded(t.TempDir())
	opts.Embedded.Listen = "127.0.0.1:0"
	l := open(t, opts)
	taken := embedded(t.TempDir())
	taken.Embedded.Listen = l.ClientURL()[len("nats://"):]
	_, err := stream.Open(bounded(t, 10*time.Second), taken)
	require.ErrorContains(t, err, "address already in use")
}
