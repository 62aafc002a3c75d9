package server_test

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/leadership-journal/journald/adapters/kv"
	"github.com/leadership-journal/journald/alive"
	"github.com/leadership-journal/journald/archive"
	"github.com/leadership-journal/journald/archive/ledger"
	"github.com/leadership-journal/journald/internal/access"
	"github.com/leadership-journal/journald/internal/api"
	"github.com/leadership-journal/journald/internal/history/records"
	"github.com/leadership-journal/journald/internal/service/status"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/stream"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/server"
	"github.com/leadership-journal/journald/view"
)

// harness is a server with a real journal and a real projector.
type harness struct {
	tb        testing.TB
	url       string
	handler   http.Handler
	log       *stream.Log
	projector *projector.Projector
	registry  *prometheus.Registry
	target    *memoryTarget
	seals     *ledger.Store
	archive   *archive.Store
	generated int // number of generated events
}

type options struct {
	settings           projector.Settings
	connect            projector.Connect
	bucket             chan struct{} // the built-in bucket can be written once it is closed; nil: at once
	size               func(context.Context) (server.JournalSize, error)
	initialView        func(*harness) *view.View // initial view of the projector; nil: empty
	reload             func(context.Context) error
	access             *access.Control
	setUp              func(*server.Server) // called before it serves; may be nil
	alive              server.HeartbeatStore
	writeTimeout       time.Duration  // see SetWriteTimeout
	streamWriteTimeout time.Duration  // see SetStreamWriteTimeout
	appendTimeout      time.Duration  // see SetAppendTimeout
	catchUpTimeout     time.Duration  // see SetCatchUpTimeout
	lag                *sync.Mutex    // while it is locked the projector gets no records; may be nil
	muted              *atomic.Bool   // while it is true the server's appends get no answer; may be nil
	cluster            server.Cluster // if set, the server also has a sampler without grace
	full               bool           // the projector can't append
}

// mutedLog is a journal whose appends get no answer while mute is true.
type mutedLog struct {
	*stream.Log
	mute *atomic.Bool
}

func (m *mutedLog) Append(ctx context.Context, events ...journal.Event) ([]journal.Ack, error) {
	if m.mute != nil && m.mute.Load() {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return m.Log.Append(ctx, events...)
}

// laggingLog is the projector's journal, which can delay records and refuse
// appends.
type laggingLog struct {
	journal.Log
	lag  *sync.Mutex
	full bool
}

func (l *laggingLog) Append(ctx context.Context, events ...journal.Event) ([]journal.Ack, error) {
	if l.full {
		return nil, journal.ErrFull
	}
	return l.Log.Append(ctx, events...)
}

func (l *laggingLog) Follow(ctx context.Context, from uint64, fn func([]journal.Record) error) error {
	return l.Log.Follow(ctx, from, func(batch []journal.Record) error {
		if l.lag != nil {
			l.lag.Lock()
			defer l.lag.Unlock()
		}
		return fn(batch)
	})
}

// closedBucket is a built-in bucket that can be written once open is closed.
type closedBucket struct {
	projector.Target
	open <-chan struct{}
}

func (h closedBucket) Push(ctx context.Context, doc *projector.Document) (projector.Receipt, error) {
	select {
	case <-h.open:
		return h.Target.Push(ctx, doc)
	case <-ctx.Done():
		return projector.Receipt{}, ctx.Err()
	}
}

func start(tb testing.TB, o options) *harness {
	tb.Helper()
	ctx, cancel := context.WithCancel(context.WithoutCancel(tb.Context()))
	logger := slog.New(slog.NewTextHandler(tb.Output(), &slog.HandlerOptions{Level: slog.LevelWarn}))
	h := &harness{tb: tb, registry: prometheus.NewRegistry(), target: newMemoryTarget()}
	if o.settings.Groups == nil {
		o.settings.Defaults = policy.Default()
	}
	if o.connect == nil {
		o.connect = func(string, journal.Target) (projector.Target, error) { return h.target, nil }
	}
	opening, opened := context.WithTimeout(ctx, time.Minute)
	defer opened()
	var err error
	h.log, err = stream.Open(opening, stream.Options{
		Embedded: &stream.Embedded{Dir: tb.TempDir(), MaxStore: 512 << 20}, Instance: "test", Logger: logger,
	})
	require.NoError(tb, err)
	bucket, err := kv.Open(opening, h.log.JetStream(), kv.Options{Logger: logger})
	require.NoError(tb, err)
	leaders := bucket.Target
	if o.bucket != nil {
		leaders = func(group string) projector.Target { return closedBucket{bucket.Target(group), o.bucket} }
	}
	keys, err := alive.Open(opening, h.log.JetStream(), alive.Options{Logger: logger})
	require.NoError(tb, err)
	if o.alive == nil {
		o.alive = keys
	}
	h.archive, err = archive.New(h.log.JetStream(), archive.Options{Records: h.log, MaxBytes: 32 << 20, Logger: logger})
	require.NoError(tb, err)
	var begin *view.View
	if o.initialView != nil {
		begin = o.initialView(h)
	}
	metrics, err := server.NewMetrics(h.registry, server.MetricsOptions{MaxSeries: 100, Version: "test", Revision: "none"})
	require.NoError(tb, err)
	h.projector, err = projector.New(projector.Config{
		Instance: "test", Log: &laggingLog{h.log, o.lag, o.full}, Lease: h.log.NewLease(2 * time.Second), Connect: o.connect, Leaders: leaders,
		Alive: keys, Settings: o.settings, Meter: metrics, Logger: logger, View: begin,
	})
	require.NoError(tb, err)
	if o.size == nil {
		o.size = func(ctx context.Context) (server.JournalSize, error) {
			info, err := h.log.Info(ctx)
			return server.JournalSize{Last: info.Last, Bytes: info.Bytes, MaxBytes: info.MaxBytes}, err
		}
	}
	h.seals = ledger.New(h.log.JetStream(), 1)
	var sampler *status.Sampler
	if o.cluster != nil {
		sampler = status.New(status.Options{
			JetStream: h.log.JetStream(), Instance: "test", Version: "v2", Members: o.cluster.Members,
			Progress: func() status.Progress { return status.Progress{Active: h.projector.Status().Active} },
		})
	}
	s, err := server.New(ctx, server.Options{
		Cluster: o.cluster, Status: sampler,
		Seals: ledger.NewProver(h.seals),
		Log:   &mutedLog{h.log, o.muted}, Reader: records.New(h.log), Projector: h.projector, Alive: o.alive, Archive: h.archive, Metrics: metrics, Gatherer: h.registry,
		Access: func() *access.Control { return o.access },
		Size:   o.size, Reload: o.reload, Logger: logger, Durability: func() (bool, string) { return true, "test" },
	})
	require.NoError(tb, err)
	if o.setUp != nil {
		o.setUp(s)
	}
	if o.writeTimeout > 0 {
		s.SetWriteTimeout(o.writeTimeout)
	}
	if o.streamWriteTimeout > 0 {
		s.SetStreamWriteTimeout(o.streamWriteTimeout)
	}
	if o.appendTimeout > 0 {
		s.SetAppendTimeout(o.appendTimeout)
	}
	if o.catchUpTimeout > 0 {
		s.SetCatchUpTimeout(o.catchUpTimeout)
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	require.NoError(tb, err)
	h.url, h.handler = "http://"+listener.Addr().String(), s.Handler()
	serving, folding := make(chan error, 1), make(chan error, 1)
	servingCtx, stopServing := context.WithCancel(ctx)
	go func() { serving <- s.Serve(servingCtx, listener) }()
	go func() { folding <- h.projector.Run(ctx) }()
	tb.Cleanup(func() {
		stopServing()
		require.NoError(tb, <-serving)
		cancel()
		require.NoError(tb, <-folding)
		ending, ended := context.WithTimeout(context.WithoutCancel(tb.Context()), 20*time.Second)
		defer ended()
		require.NoError(tb, bucket.Close(ending))
		require.NoError(tb, h.log.Close(ending))
	})
	h.until(func() bool { s := h.projector.Status(); return s.CaughtUp && (s.Active || s.TakeoverError != nil) })
	for group := range o.settings.Groups {
		h.awaitPolicy(group)
	}
	return h
}

// awaitPolicy waits until the projector has stored the settings of a group.
func (h *harness) awaitPolicy(group string) {
	h.tb.Helper()
	h.until(func() (stored bool) {
		h.projector.Read(func(v *view.View) { stored = v.Group(group) != nil && v.Group(group).Configured > 0 })
		return stored
	})
}

// until waits for a condition. It checks it after each record.
func (h *harness) until(holds func() bool) {
	h.tb.Helper()
	deadline := time.After(20 * time.Second)
	for {
		changed := h.projector.Changed()
		if holds() {
			return
		}
		select {
		case <-changed:
		case <-time.After(50 * time.Millisecond): // the status also changes without a record
		case <-deadline:
			require.FailNow(h.tb, "the condition never held")
		}
	}
}

// answer is the answer to a request.
type answer struct {
	status int
	header http.Header
	body   string
}

func (h *harness) do(method, path, contentType, body string, headers ...string) answer {
	h.tb.Helper()
	request, err := http.NewRequestWithContext(h.tb.Context(), method, h.url+path, strings.NewReader(body))
	require.NoError(h.tb, err)
	if contentType != "" {
		request.Header.Set("Content-Type", contentType)
	}
	for i := 0; i < len(headers); i += 2 {
		request.Header.Set(headers[i], headers[i+1])
	}
	response, err := http.DefaultClient.Do(request)
	require.NoError(h.tb, err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	require.NoError(h.tb, err)
	return answer{response.StatusCode, response.Header, string(text)}
}

func (h *harness) post(body string) answer {
	return h.do("POST", "/v1/events", "application/json", body)
}

// appendAll appends events in the short form and waits until they are in the
// view.
func (h *harness) appendAll(events ...string) []api.Ack {
	h.tb.Helper()
	a := h.do("POST", "/v1/events?wait=applied", "application/json", "["+strings.Join(events, ",")+"]")
	require.Equal(h.tb, http.StatusCreated, a.status, a.body)
	var acks []api.Ack
	require.NoError(h.tb, json.Unmarshal([]byte(a.body), &acks))
	require.Len(h.tb, acks, len(events))
	return acks
}

// get decodes an answer, which must be 200.
func (h *harness) get(path string, into any) {
	h.tb.Helper()
	a := h.do("GET", path, "", "")
	require.Equal(h.tb, http.StatusOK, a.status, a.body)
	require.NoError(h.tb, json.Unmarshal([]byte(a.body), into), a.body)
}

func problemOf(tb testing.TB, a answer) api.Problem {
	tb.Helper()
	var p api.Problem
	require.Equal(tb, "application/problem+json", a.header.Get("Content-Type"), a.body)
	require.NoError(tb, json.Unmarshal([]byte(a.body), &p), a.body)
	require.Equal(tb, a.status, p.Status)
	return p
}
