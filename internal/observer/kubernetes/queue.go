package kubernetes

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/lib/retry"
	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/journal"
)

// maxConcurrentWrites is the maximum number of elections that are recorded at
// the same time.
const maxConcurrentWrites = 64

// queue writes changes to the journal in the background, so that a slow journal
// does not stall the watches.
//
// Each election with pending changes has one goroutine, which records them in
// order and then exits. Different elections proceed concurrently. The queue is
// unbounded, and drops its remaining changes when ctx ends.
type queue struct {
	ctx            context.Context
	recorder       *observer.Recorder
	logger         *slog.Logger
	writeSemaphore chan struct{} // semaphore of size maxConcurrentWrites
	goroutines     sync.WaitGroup

	mu sync.Mutex

	// pendingWrites holds the pending changes of each election, and is guarded
	// by mu. A key stays in the map, possibly with an empty slice, until its
	// goroutine has recorded the last change.
	pendingWrites map[observer.Key][]journalWrite
}

// journalWrite writes one change of an election to the journal.
type journalWrite func(context.Context, *observer.Recorder) error

func newQueue(ctx context.Context, recorder *observer.Recorder, logger *slog.Logger) *queue {
	return &queue{
		ctx:            ctx,
		recorder:       recorder,
		logger:         logger,
		writeSemaphore: make(chan struct{}, maxConcurrentWrites),
		pendingWrites:  map[observer.Key][]journalWrite{},
	}
}

// add queues a change of an election. It does not wait for the journal.
func (q *queue) add(key observer.Key, r journalWrite) {
	q.mu.Lock()
	defer q.mu.Unlock()
	pending, hasWorker := q.pendingWrites[key]
	q.pendingWrites[key] = append(pending, r)
	if !hasWorker {
		q.goroutines.Go(func() { q.drain(key) })
	}
}

// drain records the changes of an election until there are no more.
func (q *queue) drain(key observer.Key) {
	select {
	case q.writeSemaphore <- struct{}{}:
		defer func() { <-q.writeSemaphore }()
	case <-q.ctx.Done():
		return
	}

	for {
		q.mu.Lock()
		pending := q.pendingWrites[key]
		if len(pending) == 0 {
			delete(q.pendingWrites, key)
			q.mu.Unlock()
			return
		}
		q.pendingWrites[key] = pending[1:]
		q.mu.Unlock()

		if !q.recordWithRetry(key, pending[0]) {
			return
		}
	}
}

// recordWithRetry repeats a journal write until it succeeds. A change that the
// journal rejects as invalid is logged and skipped. It returns false if q.ctx
// ends first.
func (q *queue) recordWithRetry(key observer.Key, r journalWrite) bool {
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

// isIdle reports whether all changes are recorded.
func (q *queue) isIdle() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.pendingWrites) == 0
}
