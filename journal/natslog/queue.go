package natslog

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"sync"

	"github.com/leadership-journal/journald/journal"
)

// commitQueue implements group commit. Each commit costs a disk sync, so the
// Append calls (requests) that arrive while one commit runs are collected, and
// share the next one:
//
//	add -> waiting -> nextCommit -> commit -> completeRequests
//
// A single goroutine sends the commits. It is started on demand, and exits when
// the queue is empty. Two commits at once were measured to be slower, because
// the server syncs them one by one and each is smaller.
//
// The server refuses a whole commit if it repeats a message id, so the queue
// also keeps duplicates out of commits.
type commitQueue struct {
	mu             sync.Mutex          // guards all fields except sender
	waiting        []*appendRequest    // not yet in a commit; the urgent ones, then the others
	routine        []*appendRequest    // those that give way to the waiting ones
	commitIDs      map[string]struct{} // message ids of the commit that nextCommit assembles
	recentlyStored recentIDs           // message ids that earlier commits have stored
	maxMessages    int                 // maximum number of messages in a commit
	isSending      bool                // the sending goroutine is running
	closed         bool                // new requests are refused
	sender         sync.WaitGroup
}

func newCommitQueue() commitQueue {
	return commitQueue{commitIDs: map[string]struct{}{}, recentlyStored: newRecentIDs(), maxMessages: maxBatch}
}

// lowerMaxMessages is called after the server has refused a commit because of
// its number of messages.
func (q *commitQueue) lowerMaxMessages(limit int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.maxMessages = max(min(q.maxMessages, limit), 1)
}

// add queues a request. It starts the sending goroutine if that is not running.
func (q *commitQueue) add(r *appendRequest, commit func([]*appendRequest)) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return errClosed
	}

	// Nobody is elected until the projector's records are stored, so they go
	// ahead of the clients' events. Among themselves they keep their order.
	at := len(q.waiting)
	if r.isUrgent {
		at = 0
		for at < len(q.waiting) && q.waiting[at].isUrgent {
			at++
		}
	}
	if r.givesWayUntil.IsZero() {
		q.waiting = slices.Insert(q.waiting, at, r)
	} else {
		q.routine = append(q.routine, r)
	}
	if !q.isSending {
		q.isSending = true
		q.sender.Go(func() { q.send(commit) })
	}
	return nil
}

// hasBacklog reports whether requests wait for a commit.
func (q *commitQueue) hasBacklog() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.waiting) > 0
}

// remove takes a request out of the queue. It returns false if the request is
// already in a commit.
func (q *commitQueue) remove(r *appendRequest) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	for _, list := range []*[]*appendRequest{&q.waiting, &q.routine} {
		if i := slices.Index(*list, r); i >= 0 {
			*list = slices.Delete(*list, i, i+1)
			return true
		}
	}
	return false
}

// send commits requests until the queue is empty.
func (q *commitQueue) send(commit func([]*appendRequest)) {
	for {
		batch := q.nextCommit()
		if len(batch) == 0 {
			return
		}
		commit(batch)
		q.completeRequests(batch)
		runtime.Gosched() // let the callers append to the next commit
	}
}

// nextCommit removes the requests for the next commit from the queue. A request
// stays behind if it doesn't fit, or shares a message id with one that was
// taken. If the result is empty, the sending goroutine must exit.
func (q *commitQueue) nextCommit() []*appendRequest {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.recentlyStored.expire()
	clear(q.commitIDs)
	q.waiting = slices.DeleteFunc(q.waiting, q.completeWithoutCommit)
	q.admitRoutine()

	batch := make([]*appendRequest, 0, min(len(q.waiting), maxBatch))
	rest := q.waiting[:0] // filters in place
	size := 0
	for _, r := range q.waiting {
		// The first request is taken even if it exceeds the limits on its own,
		// or it would wait forever.
		overLimit := len(q.commitIDs)+len(r.messages) > q.maxMessages || size+r.size > maxCommitSize
		if (overLimit && len(batch) > 0) || q.repeatsID(r) {
			rest = append(rest, r)
			continue
		}

		for _, it := range r.messages {
			q.commitIDs[it.id] = struct{}{}
		}
		size += r.size
		batch = append(batch, r)
	}

	clear(q.waiting[len(rest):])
	q.waiting = rest
	q.isSending = len(batch) > 0
	return batch
}

// completeWithoutCommit completes a request that needs no commit: the caller
// has given up, or all of its events are stored already. It reports whether it
// did. The caller must hold q.mu.
func (q *commitQueue) completeWithoutCommit(r *appendRequest) bool {
	r.err = context.Cause(r.ctx)
	if r.err == nil {
		for _, it := range r.pendingMessages() {
			if sequence, ok := q.findStored(it); ok {
				it.ack = journal.Ack{Sequence: sequence, Duplicate: true}
			}
		}
	}

	if !r.isDone() {
		return false
	}
	close(r.done)
	return true
}

// repeatsID reports whether an earlier request of the commit has one of this
// request's message ids. The caller must hold q.mu.
func (q *commitQueue) repeatsID(r *appendRequest) bool {
	for _, it := range r.messages {
		if _, ok := q.commitIDs[it.id]; ok {
			return true
		}
	}
	return false
}

// completeRequests remembers the ids of the stored events, and returns the
// results to the callers.
func (q *commitQueue) completeRequests(batch []*appendRequest) {
	q.mu.Lock()
	for _, r := range batch {
		for _, it := range r.messages {
			if it.ack.Sequence != 0 {
				q.recentlyStored.add(it.id, it.ack.Sequence)
			}
		}
	}
	q.mu.Unlock()

	for _, r := range batch {
		close(r.done)
	}
}

// close refuses new requests and waits for the others.
func (q *commitQueue) close(ctx context.Context) error {
	q.mu.Lock()
	q.closed = true
	q.mu.Unlock()

	idle := make(chan struct{})
	go func() { q.sender.Wait(); close(idle) }()
	select {
	case <-idle:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for the appends that are under way: %w", ctx.Err())
	}
}
