// Package offline answers the questions of the HTTP API from an exported journal. It runs the server's
// own code as an instance that never becomes active, without a socket, so the answers are the same.
package offline

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/leadership-journal/journald/internal/server"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/alive"
	"github.com/leadership-journal/journald/projector"
	"github.com/leadership-journal/journald/view"
)

// Journal is an exported journal that answers requests. It implements [http.RoundTripper].
type Journal struct {
	spool   *spool
	handler http.Handler
	stop    context.CancelCauseFunc
	tasks   sync.WaitGroup
}

// Source passes all records of a journal to fn, which does not keep them.
type Source func(fn func([]journal.Record) error) error

// Open reads a journal. If start is not nil, it begins with that view, as a server does with a snapshot.
func Open(ctx context.Context, source Source, start *view.View) (*Journal, error) {
	file, err := os.CreateTemp("", "journald-")
	if err != nil {
		return nil, fmt.Errorf("create a temporary copy of the journal (TMPDIR chooses its place): %w", err)
	}
	_ = os.Remove(file.Name()) // so that a kill leaves nothing behind; Windows refuses, and Close tries again

	j := &Journal{spool: &spool{file: file}}
	ctx, j.stop = context.WithCancelCause(ctx)
	if err = source(j.spool.add); err == nil {
		err = j.serve(ctx, cmp.Or(start, view.New()))
	}
	if err != nil {
		return nil, errors.Join(err, j.Close())
	}
	return j, nil
}

func (j *Journal) serve(ctx context.Context, v *view.View) error {
	logger, registry, last := slog.New(slog.DiscardHandler), prometheus.NewRegistry(), j.spool.last().sequence
	metrics, err := server.NewMetrics(registry, server.MetricsOptions{MaxSeries: maxSeries})
	if err != nil {
		return err
	}
	p, err := projector.New(projector.Config{
		Instance: "offline", Log: j.spool, View: v, Lease: standby{}, Logger: logger, Meter: metrics,
		Connect: func(string, journal.Target) (projector.Target, error) { return nil, errReadOnly },
	})
	if err != nil {
		return err
	}
	s, err := server.New(ctx, server.Options{
		Log: j.spool, Reader: j.spool, Snapshots: j.spool, Projector: p, Alive: standby{}, Metrics: metrics, Gatherer: registry, Logger: logger,
		Size:       func(context.Context) (server.JournalSize, error) { return server.JournalSize{Last: last}, nil },
		Durability: func() (bool, string) { return true, errReadOnly.Error() },
	})
	if err != nil {
		return err
	}
	p.Tap(func(r *journal.Record, _ view.Result) {
		if r.Sequence%snapshotEvery == 0 {
			if err := j.spool.addSnapshot(v); err != nil {
				j.stop(err)
			}
		}
	})
	j.handler = s.Handler()
	j.tasks.Go(func() { j.stop(p.Run(ctx)) })
	j.tasks.Go(func() { s.Service().Run(ctx) })
	return p.Wait(ctx, last)
}

const maxSeries = 100

// CompleteUntil states that no record has followed the last one up to a time.
func (j *Journal) CompleteUntil(until time.Time) {
	j.spool.mu.Lock()
	defer j.spool.mu.Unlock()
	j.spool.until = until
}

// End returns the last sequence, and the time up to which the journal is known.
func (j *Journal) End() (uint64, time.Time) { return j.spool.last().sequence, j.spool.EndsAt() }

// RoundTrip answers a request whose response is no endless stream.
func (j *Journal) RoundTrip(r *http.Request) (*http.Response, error) {
	w := &response{header: http.Header{}, status: http.StatusOK}
	j.handler.ServeHTTP(w, r.Clone(r.Context()))
	return &http.Response{StatusCode: w.status, Header: w.header, Body: io.NopCloser(&w.Buffer), Request: r}, nil
}

// Close removes the temporary copy.
func (j *Journal) Close() error {
	j.stop(nil)
	j.tasks.Wait()
	err := j.spool.file.Close()
	return errors.Join(err, os.RemoveAll(j.spool.file.Name()))
}

type response struct {
	bytes.Buffer
	header http.Header
	status int
}

func (w *response) Header() http.Header    { return w.header }
func (w *response) WriteHeader(status int) { w.status = status }

// standby is the lease and the heartbeats of an instance that never acts.
type standby struct{}

func (standby) Acquire(ctx context.Context) (context.Context, error) {
	<-ctx.Done()
	return nil, context.Cause(ctx)
}

func (standby) Release(context.Context) error { return nil }

func (standby) Renew(context.Context, alive.Key, alive.Heartbeat, uint64) (uint64, error) {
	return 0, errReadOnly
}
