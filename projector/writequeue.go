package projector

import (
	"maps"
	"time"

	"github.com/leadership-journal/journald/internal/lib/indexheap"
)

const (
	// Maximum number of concurrent writes to a target, and to the built-in key-value
	// bucket. The latter is higher, because NATS commits concurrent writes together.
	maxConcurrentWrites       = 64
	maxConcurrentBucketWrites = 1000

	// slowWrite is the time after which a running write no longer holds up other targets.
	slowWrite = time.Second
)

// writeQueue decides which writer starts next. The targets that have the same name in several groups
// share one queue and its limit, since they usually are in one backend, which a takeover must not flood.
//
// A slow target must not use up that limit. So a slow write counts only against its own
// target, and the writers of a target that is at the limit by itself step aside.
type writeQueue struct {
	limit   int
	waiting indexheap.Heap[*writer]
	aside   map[targetKey]*indexheap.Heap[*writer]
	running map[targetKey]int
	recent  map[*writer]time.Time // the starts of the running writes that are not slow
}

func newWriteQueue(target string) *writeQueue {
	q := &writeQueue{
		limit: maxConcurrentWrites, aside: map[targetKey]*indexheap.Heap[*writer]{},
		running: map[targetKey]int{}, recent: map[*writer]time.Time{},
	}
	if target == "" {
		q.limit = maxConcurrentBucketWrites
	}
	return q
}

// targetKey returns the same key for all groups in the built-in bucket.
func (w *writer) targetKey() targetKey {
	if w.object.Target == "" {
		return targetKey{}
	}
	return targetKey{w.object.Group, w.object.Target}
}

// put adds a writer, or moves it after a change of its order.
func (q *writeQueue) put(w *writer) {
	if w.heap == nil {
		w.heap = &q.waiting
	}
	w.heap.Update(w)
}

func (q *writeQueue) length() int {
	n := q.waiting.Len()
	for _, heap := range q.aside {
		n += heap.Len()
	}
	return n
}

// take removes and returns the first writer that may start now, or nil.
func (q *writeQueue) take(now time.Time, work *Work) *writer {
	if !q.hasRoom(now, work) {
		return nil
	}
	for q.waiting.Len() > 0 && q.running[q.waiting.First().targetKey()] >= q.limit {
		q.setAside(q.waiting.First())
	}

	var first *writer
	if q.waiting.Len() > 0 {
		first = q.waiting.First()
	}
	for target, heap := range q.aside {
		switch {
		case heap.Len() == 0:
			delete(q.aside, target)
		case q.running[target] >= q.limit:
		case first == nil || heap.First().Before(first):
			first = heap.First()
		}
	}
	if first != nil {
		first.heap.Remove(first)
		first.heap = nil
	}
	return first
}

// hasRoom reports whether the shared limit allows another write, and otherwise asks for a Poll when it will.
func (q *writeQueue) hasRoom(now time.Time, work *Work) bool {
	if len(q.recent) < q.limit {
		return true
	}
	maps.DeleteFunc(q.recent, func(_ *writer, start time.Time) bool { return now.Sub(start) >= slowWrite })
	if len(q.recent) < q.limit {
		return true
	}
	for _, start := range q.recent {
		work.wakeAt(start.Add(slowWrite))
	}
	return false
}

func (q *writeQueue) setAside(w *writer) {
	target := w.targetKey()
	if q.aside[target] == nil {
		q.aside[target] = &indexheap.Heap[*writer]{}
	}
	q.waiting.Remove(w)
	w.heap = q.aside[target]
	w.heap.Update(w)
}

func (q *writeQueue) started(w *writer) {
	q.running[w.targetKey()]++
	q.recent[w] = w.startedAt
}

func (q *writeQueue) finished(w *writer) {
	delete(q.recent, w)
	if q.running[w.targetKey()]--; q.running[w.targetKey()] == 0 {
		delete(q.running, w.targetKey())
	}
}
