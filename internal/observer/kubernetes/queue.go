package kubernetes

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/internal/retry"
	"github.com/leadership-journal/journald/journal"
)

// maxRecordings is the maximum number of elections that are recorded at the same
// time.
const maxRecordings = 64

// queue writes changes to the journal in the background, so that a slow journal
// does not stall the watches.
//
// Each election with pending changes has one goroutine, which records them in
// order and then exits. Different elections proceed concurrently. The queue is
// unbounded, and drops its remaining changes when ctx ends.
type queue struct {
	ctx      context.Context
	recorder *observer.Recorder
	logger   *slog.Logger
	slots    chan struct{} // semaphore of size maxRecordings
	running  sync.WaitGroup

	mu sync.Mutex

	// waiting holds the pending changes of each election, and is guarded by mu.
	// A key stays in the map, possibly with an empty slice, until its goroutine
	// has recorded the last change.
	waiting map[observer.Key][]recording
}

// recording records one change.
type recording func(context.Context, *observer.Recorder) error

func newQueue(ctx context.Context, recorder *observer.Recorder, logger *slog.Logger) *queue {
	return &queue{
		ctx:      ctx,
		recorder: recorder,
		logger:   logger,
		slots:    make(chan struct{}, maxRecordings),
		waiting:  map[observer.Key][]recording{},
	}
}

// add queues a change of an election. It does not wait for the journal.
func (q *queue) add(key observer.Key, r recording) {
	q.mu.Lock()
	defer q.mu.Unlock()
	pending, hasWorker := q.waiting[key]
	q.waiting[key] = append(pending, r)
	if !hasWorker {
		q.running.Go(func() { q.drain(key) })
	}
}

// drain records the changes of an election until there are no more.
func (q *queue) drain(key observer.Key) {
	select {
	case q.slots <- struct{}{}:
		defer func() { <-q.slots }()
	case <-q.ctx.Done():
		return
	}

	for {
		q.mu.Lock()
		pending := q.waiting[key]
		if len(pending) == 0 {
			delete(q.waiting, key)
			q.mu.Unlock()
			return
		}
		q.waiting[key] = pending[1:]
		q.mu.Unlock()

		if !q.recordWithRetry(key, pending[0]) {
			return
		}
	}
}

// recordWithRetry repeats a recording until it succeeds. A change that the
// journal rejects as invalid is logged and skipped. It returns false if q.ctx
// ends first.
func (q *queue) recordWithRetry(key observer.Key, r recording) bool {
	const minWait, maxWait = 50 * time.Millisecond, 5 * time.Second
	for wait := range retry.Backoff(q.ctx, minWait, maxWait) {
		err := r(q.ctx, q.recorder)
		switch {
		case err == nil:
			return true
		case q.ctx.Err() != nil:
			return false
		case errors.Is(err, journal.ErrInvalid):
			q.logger.WarnContext(q.ctx, "an election can't be recorded",
				"group", key.Group, "component", key.Component, "error", err)
			return true
		}
		q.logger.WarnContext(q.ctx, "recording an election failed",
			"group", key.Group, "component", key.Component, "error", err, "retryIn", wait)
	}
	return false
}

// idle reports whether all changes are recorded.
func (q *queue) idle() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.waiting) == 0
}
