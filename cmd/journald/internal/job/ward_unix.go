//go:build unix

package job

import "time"

const minRetryWait, maxRetryWait = 100 * time.Millisecond, 5 * time.Second

// stage is how far the agent has come with a term.
type stage uint8

const (
	stageWorking   stage = iota // the agent stops the work before StopAt
	stageAbandoned              // it can't, so the guard must
	stageStopped                // it has, so only the call at RepeatAt is left
	stageDismissed              // no further call may begin
)

// workOrder is the agent's whole state of a term. Its times are by the boot clock.
type workOrder struct {
	ID        uint64
	StopAt    time.Duration
	RepeatAt  time.Duration // when the timeout of an unfinished start is over, or 0
	HookGroup int32         // the process group of that start's hook, or 0
	WillSize  uint32        // of the will that follows a term's first order
	Stage     stage
}

// workReport says that the guard has begun to stop a term's work, or that it will call its hook no more.
type workReport struct {
	ID     uint64
	IsDone bool
}

// ward is a term as its guard sees it. It decides when the hook that stops the work is called, and does no I/O.
//
// The work counts as stopped only by a successful call that began after RepeatAt.
type ward struct {
	workOrder
	will []byte

	isTakenOver bool // the guard has begun to stop the work
	isCalling   bool

	calledAt, stoppedAt time.Duration // when the last call began, and the last successful one
	retryAt, retryWait  time.Duration
}

func (w *ward) obey(o workOrder) {
	if w.isTakenOver { // an agent that wakes up takes the hook that the guard has killed for a finished one
		o.RepeatAt = max(o.RepeatAt, w.RepeatAt)
	}
	w.workOrder = o
}

// isOverdue reports whether the guard must take over.
func (w *ward) isOverdue(now time.Duration) bool {
	if w.isTakenOver {
		return false
	}
	return w.Stage == stageAbandoned || (w.Stage == stageWorking && now >= w.StopAt)
}

// takeOver returns the process group to kill, or 0.
func (w *ward) takeOver(now time.Duration) (hookGroup int) {
	w.isTakenOver = true
	if w.RepeatAt != 0 { // the hook of a frozen agent outlives its timeout
		w.RepeatAt = max(w.RepeatAt, now+patience)
	}
	return int(w.HookGroup)
}

// nextCall returns when the hook must be called, or never.
func (w *ward) nextCall() time.Duration {
	switch {
	case w.isCalling, w.Stage == stageDismissed:
		return never
	case w.Stage == stageStopped: // the agent has made the first call
	case !w.isTakenOver:
		return never
	case w.stoppedAt == 0:
		return w.retryAt
	}
	if w.stoppedAt < w.RepeatAt {
		return max(w.RepeatAt, w.retryAt)
	}
	return never
}

func (w *ward) beginCall(now time.Duration) { w.isCalling, w.calledAt = true, now }

func (w *ward) endCall(now time.Duration, hasStopped bool) {
	w.isCalling = false
	if hasStopped {
		w.stoppedAt = w.calledAt
		return
	}
	w.retryWait = min(max(2*w.retryWait, minRetryWait), maxRetryWait)
	w.retryAt = now + w.retryWait
}

// hasTriedAll reports whether only the repetition of a failed call can be left.
func (w *ward) hasTriedAll() bool { return w.Stage == stageDismissed || w.calledAt > w.RepeatAt }

// isDone is false while the agent may still send news of the term. A frozen one stops the work again when it wakes.
func (w *ward) isDone() bool {
	if w.Stage == stageWorking || w.isCalling {
		return false
	}
	return w.nextCall() == never
}
