package server_test

import (
	"bytes"
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"runtime"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/alive"
	"github.com/leadership-journal/journald/archive"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/history/records"
	"github.com/leadership-journal/journald/internal/sim/generate"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/stream"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/server"
)

// BenchmarkTimelineOfADay reads all pages of the last day of a long journal
// over HTTP. The baseline is the first answer after a start from a snapshot,
// which has to fold the records of that day.
//
// JOURNALD_RECORDS sets the number of records, by default five million.
// JOURNALD_TIMELINE_DIR names a directory that keeps them for the next run.
func BenchmarkTimelineOfADay(b *testing.B) {
	size, err := strconv.ParseUint(cmp.Or(os.Getenv("JOURNALD_RECORDS"), "5000000"), 10, 64)
	require.NoError(b, err)
	l := generatedJournal(b, size)
	last, err := l.Read(b.Context(), size, 1)
	require.NoError(b, err)
	address := serveFromSnapshot(b, l) + "/v1/timeline?" + url.Values{
		"limit": {"1000"}, "from": {last[0].Time.Add(-24 * time.Hour).Format(time.RFC3339)},
	}.Encode()

	cold := readDay(b, address)
	var took []time.Duration
	for b.Loop() {
		warm := readDay(b, address)
		require.Equal(b, cold.terms, warm.terms)
		took = append(took, warm.took)
	}
	slices.Sort(took)
	median := took[len(took)/2]
	b.Logf("the day has %d terms, %d spans and %d marks, in %d MB", cold.terms, cold.spans, cold.marks, cold.bytes/1e6)
	b.ReportMetric(median.Seconds()*1000, "p50-ms")
	b.ReportMetric(took[len(took)-1].Seconds()*1000, "max-ms")
	b.ReportMetric(cold.took.Seconds()*1000, "fold-ms")
	b.ReportMetric(median.Seconds()/cold.took.Seconds(), "x-fold")
}

type dayRead struct {
	took                       time.Duration // without decoding
	terms, spans, marks, bytes int
}

func readDay(b *testing.B, address string) (day dayRead) {
	buffer := bytes.NewBuffer(make([]byte, 16<<20))
	for cursor := ""; ; {
		buffer.Reset()
		runtime.GC() // of the decoded answers, which a server does not have
		began := time.Now()
		response, err := http.Get(address + "&cursor=" + cursor)
		require.NoError(b, err)
		_, err = buffer.ReadFrom(response.Body)
		body := buffer.Bytes()
		response.Body.Close()
		day.took += time.Since(began)
		require.NoError(b, err)
		require.Equal(b, http.StatusOK, response.StatusCode, "%.200s", body)
		var page api.Timeline
		require.NoError(b, json.Unmarshal(body, &page))
		if page.IsStillIndexing {
			continue
		}
		require.Zero(b, page.CompleteFrom)
		day.bytes += len(body)
		day.marks += len(page.Marks)
		for _, lane := range page.Components {
			day.terms += len(lane.Terms)
			for _, target := range lane.Targets {
				day.spans += len(target.Spans)
			}
		}
		if cursor = page.Next; cursor == "" {
			return day
		}
	}
}

func generatedJournal(b *testing.B, size uint64) *stream.Log {
	l, err := stream.Open(b.Context(), stream.Options{
		Embedded:  &stream.Embedded{Dir: cmp.Or(os.Getenv("JOURNALD_TIMELINE_DIR"), b.TempDir()), MaxStore: max(int64(size)*2000, 1<<30)},
		Importing: true, Logger: slog.New(slog.DiscardHandler),
	})
	require.NoError(b, err)
	b.Cleanup(func() { require.NoError(b, l.Close(context.WithoutCancel(b.Context()))) })
	have, err := l.Last(b.Context())
	require.NoError(b, err)
	if have < size {
		require.NoError(b, l.Import(b.Context(), generate.Source{Seed: 1, Records: size}, size, func(bool, uint64) {}))
		withSnapshots(b, l, size)
	}
	return l
}

// serveFromSnapshot starts an instance from a recent snapshot, and returns
// its URL. It can't append, so the journal stays the same for the next run.
func serveFromSnapshot(b *testing.B, l *stream.Log) string {
	ctx, logger, registry := b.Context(), slog.New(slog.DiscardHandler), prometheus.NewRegistry()
	store, err := archive.New(l.JetStream(), archive.Options{Records: l, MaxBytes: 100 << 20, Logger: logger})
	require.NoError(b, err)
	newest, err := store.View(ctx, func(s archive.Snapshot) bool { return s.Sequence < l.Imported() })
	require.NoError(b, err)
	p, err := projector.New(projector.Config{
		Instance: "test", Log: &laggingLog{Log: l, full: true}, Lease: l.NewLease(time.Minute), Logger: logger,
		View: newest, Settings: projector.Settings{Defaults: policy.Default()},
		Connect: func(string, journal.Target) (projector.Target, error) { return newMemoryTarget(), nil },
	})
	require.NoError(b, err)
	opts := server.Options{
		Log: l, Reader: records.New(l), Projector: p, Archive: store, Gatherer: registry, Logger: logger,
		Size: func(context.Context) (server.JournalSize, error) {
			return server.JournalSize{Last: p.Status().Applied}, nil
		},
		Durability: func() (bool, string) { return true, "test" },
	}
	opts.Metrics, err = server.NewMetrics(registry, server.MetricsOptions{MaxSeries: 100, Version: "test", Revision: "none"})
	require.NoError(b, err)
	opts.Alive, err = alive.Open(ctx, l.JetStream(), alive.Options{Logger: logger})
	require.NoError(b, err)
	s, err := server.New(ctx, opts)
	require.NoError(b, err)
	listener := httptest.NewUnstartedServer(nil).Listener
	ended := make(chan error, 2)
	go func() { ended <- p.Run(ctx) }()
	go func() { ended <- s.Serve(ctx, listener) }()
	b.Cleanup(func() { require.NoError(b, cmp.Or(<-ended, <-ended)) })
	require.NoError(b, p.Wait(ctx, l.Imported()))
	return "http://" + listener.Addr().String()
}
