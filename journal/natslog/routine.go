package natslog

import (
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/journal"
)

// Passing health reports are most of a busy journal, and nobody waits for them. So they leave the disk to the
// steps of a handover. A cluster gathers them in few commits. On a single server such a batch would block a
// step for several syncs, so they are stored one by one while nothing else waits, as long as the disk keeps up.

const (
	// routineEvery is how long a busy log holds back a routine event.
	routineEvery = 40 * time.Millisecond
	// maxGivingWay is the number of routine events above which they share a commit at once.
	maxGivingWay = 64
)

// isRoutine reports whether a request is a single passing health report.
func isRoutine(events []journal.Event) bool {
	d, isHealth := events[0].Data.(*journal.Health)
	return len(events) == 1 && isHealth && d.Status == "pass"
}

// holdBack makes the request of a routine event give way.
func (l *Log) holdBack(r *appendRequest) {
	switch {
	case !l.isReplicated():
		r.givesWayUntil = time.Now().Add(routineEvery)
	case l.queue.hasBacklog():
		sleep.For(r.ctx, sleep.Aligned(routineEvery, routineEvery))
	}
}

// admitRoutine moves routine requests behind the waiting ones: either one, or all in an atomic batch.
// Several with a sync each would hold up the next failing report. The caller must hold q.mu.
func (q *commitQueue) admitRoutine() {
	if q.routine = slices.DeleteFunc(q.routine, q.completeWithoutCommit); len(q.routine) == 0 {
		return
	}
	n, isOverdue := 0, !time.Now().Before(q.routine[0].givesWayUntil)
	switch {
	case len(q.routine) > maxGivingWay, isOverdue && len(q.routine) > maxUnbatchedRequests, !isFasterUnbatched(q.waiting):
		n = len(q.routine)
	case isOverdue, len(q.waiting) == 0:
		n = 1
	}
	q.waiting = append(q.waiting, q.routine[:n]...)
	q.routine = slices.Delete(q.routine, 0, n)
}
