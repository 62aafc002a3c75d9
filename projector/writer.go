package projector

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/lib/indexheap"
	"github.com/leadership-journal/journald/view"
)

// writer is the state machine that keeps one backend object, such as a
// ConfigMap, in line with the view. An object is due when the view has leader
// info that must still be written to it.
//
// Leaders can change faster than a backend accepts writes, so changes are not
// queued. At most one write runs at a time, and it takes the desired content
// from the view when it starts. Intermediate states are skipped. The outcome is
// appended to the journal as push records, which update the view.
//
//	state           event                                    next state
//	idle            the object is due                        queued
//	queued          the target is at its limit for writes    queued
//	queued          nothing to write                         idle, dropped
//	queued          due later, or backing off                sleeping
//	queued          the last write failed                    awaitingLogEnd
//	queued          otherwise                                writing
//	sleeping        retryAt has passed, or the object is due queued
//	awaitingLogEnd  Last: the end of the log is known        queued
//	writing         Pushed: push records are needed          recording
//	writing         Pushed: none are needed                  queued
//	recording       the push records are applied             queued
//
// In the other states, an object that becomes due only sets flags for the next
// write. When the core becomes inactive, all writers are removed.
//
// After a failed write, the view must have all records of the log before the
// next write. A newer instance may have changed the object, and then the log
// has its takeover.
type writer struct {
	indexheap.Position                          // position in heap
	heap               *indexheap.Heap[*writer] // the part of its [writeQueue] that it is in, or nil

	object Object
	state  writerState

	// These flags tell the next write to the object how much it has to do.
	mustVerifyObject  bool // compare the object even if nothing is due
	bypassCache       bool // read the object from the backend, not from the target's cache
	needsAnotherWrite bool // the object has become due since the last write started

	// hasChange is set if the object has to show a change. After a takeover
	// or a new policy every object is compared, and those with a change go
	// first.
	hasChange bool
	// changedAt orders the others. A standby can't tell which changes the last
	// instance has published, but the newest ones are the most likely to be missing.
	changedAt uint64

	// These fields decide when the next write to the object may start.
	queuedAtSequence uint64    // newest record when the writer was queued
	needsLogEnd      bool      // the end of the log must be known first
	minViewSequence  uint64    // this record must be applied first
	retryAt          time.Time // end of the backoff, or zero if there is none

	// failures is the number of failed writes in a row.
	failures int

	// throttled is set if the backend has stated when to retry. Then newer
	// leader info has to wait too.
	throttled bool

	// refused is set if the last write has failed with a permanent error.
	// revision is the revision in its receipt.
	refused  bool
	revision uint64

	isUndone bool      // somebody has changed a part of the object that the journal does not know
	repairs  int       // writes in a row that have undone a change by somebody else
	repairAt time.Time // earliest start of the next one

	pushID           uint64    // ID of the running write
	startedAt        time.Time // start of the running or last write
	document         *Document // document of the running or last write
	componentsToPush []string  // components that the last document was written for

	// rejectedIntents has the components that the target can't store, with the
	// sequence of the rejected leader info.
	rejectedIntents map[string]uint64

	lifts           bool      // see [Core.liftRefusals]
	leaderlessSince time.Time // see [Core.keepsLatch]

	// lastReelectionCause is the time of the change for which the writer last
	// forced an election. It prevents a second election for the same change.
	lastReelectionCause time.Time
}

type writerState int

const (
	writerIdle writerState = iota
	writerQueued
	writerSleeping
	writerAwaitingLogEnd
	writerWriting
	writerRecordingPush
)

// Before reports whether this writer has to write before another one of the
// same target. Writers with a change go first. Among them, the one that has
// waited longest goes first, so that objects with constant changes don't delay
// the others.
func (w *writer) Before(other *writer) bool {
	if w.hasChange != other.hasChange {
		return w.hasChange
	}
	if !w.hasChange && w.changedAt != other.changedAt {
		return w.changedAt > other.changedAt
	}
	byAge := cmp.Compare(w.queuedAtSequence, other.queuedAtSequence)
	return cmp.Or(byAge, compareObjects(w.object, other.object)) < 0
}

// objectChanged wakes the writer of an object that has to show a change.
func (c *Core) objectChanged(o Object) {
	w := c.wakeWriter(o)
	w.hasChange = true
	if w.document == nil {
		w.retryAt = time.Time{} // it has never written, so it only waits for a confirmation
	}
	if w.state == writerQueued {
		c.writerQueues[o.Target].put(w)
	}
}

// verifyObject makes a writer compare an object that shows a component.
func (c *Core) verifyObject(o Object, shown *view.Component) *writer {
	w := c.wakeWriter(o)
	w.mustVerifyObject, w.changedAt = true, max(w.changedAt, shown.Shown)
	if w.state == writerQueued {
		c.writerQueues[o.Target].put(w)
	}
	return w
}

// verifyAfresh is verifyObject without the target's cache, and without a backoff.
func (c *Core) verifyAfresh(o Object, shown *view.Component) {
	w := c.verifyObject(o, shown)
	w.bypassCache = true
	w.resetBackoff()
}

// wakeWriter makes a writer check its object, and returns it.
func (c *Core) wakeWriter(o Object) *writer {
	w := c.writers[o]
	if w == nil {
		w = &writer{object: o}
		c.writers[o] = w
	}
	w.needsAnotherWrite = true
	if w.state == writerIdle || w.state == writerSleeping {
		c.enqueueWriter(w)
	}
	return w
}

// enqueueWriter puts w in the queue of its target. A writer that was already
// waiting for its turn keeps its place.
func (c *Core) enqueueWriter(w *writer) {
	if w.state != writerQueued && w.state != writerAwaitingLogEnd {
		w.queuedAtSequence = c.view.Sequence()
	}
	w.state = writerQueued

	queue := c.writerQueues[w.object.Target]
	if queue == nil {
		queue = newWriteQueue(w.object.Target)
		c.writerQueues[w.object.Target] = queue
	}
	queue.put(w)
}

func (c *Core) sleepUntilRetry(w *writer, until time.Time) {
	w.state = writerSleeping
	w.retryAt = until
	c.sleepingWriters = append(c.sleepingWriters, w)
}

// stepWriters starts all writes that can start now.
func (c *Core) stepWriters(now time.Time, work *Work) {
	// Wake the writers that have slept long enough, and drop those from the
	// list that were woken by a change.
	c.sleepingWriters = slices.DeleteFunc(c.sleepingWriters, func(w *writer) bool {
		if w.state == writerSleeping && !w.retryAt.After(now) {
			c.enqueueWriter(w)
		}
		return w.state != writerSleeping
	})

	for _, target := range slices.Sorted(maps.Keys(c.writerQueues)) {
		c.startQueuedWrites(target, now, work)
	}
	for _, w := range c.sleepingWriters {
		work.wakeAt(w.retryAt)
	}

	// One request for the end of the log runs at a time. A writer can't join a
	// running request, because the answer might predate its failed write.
	if len(c.writersNeedingLogEnd) > 0 && len(c.writersAwaitingLogEnd) == 0 {
		work.Barrier = true
		c.writersAwaitingLogEnd, c.writersNeedingLogEnd = c.writersNeedingLogEnd, nil
	}
}

// startQueuedWrites starts writes to a target until the maximum number is
// running. A writer that is queued in the meantime waits for the next call.
func (c *Core) startQueuedWrites(target string, now time.Time, work *Work) {
	queue := c.writerQueues[target]
	var blocked []*writer // writers that need a record to be applied first
	for range queue.length() {
		w := queue.take(now, work)
		if w == nil {
			break
		}
		if c.view.Sequence() < w.minViewSequence || c.awaitsNewPolicy(w.object.Group) || c.awaitsRepublish(w.object) {
			blocked = append(blocked, w)
			continue
		}
		c.stepWriter(w, now, work)
	}

	for _, w := range blocked {
		c.enqueueWriter(w)
	}
}

// awaitsNewPolicy reports whether the configured policy of a group differs from
// the one in the journal, and will replace it. Nothing is written in the
// meantime, because the targets may have changed with the configuration.
func (c *Core) awaitsNewPolicy(group string) bool {
	return c.needsPolicyCheck[group] || c.policyPending[group]
}

// stepWriter moves a queued writer to its next state.
func (c *Core) stepWriter(w *writer, now time.Time, work *Work) {
	if c.view.Group(w.object.Group) == nil { // it is delisted
		delete(c.writers, w.object)
		return
	}
	if c.handleTargetLayoutChange(w.object) {
		c.makeWriterIdle(w)
		work.wakeAt(now)
		return
	}

	doc, due, dueAt := c.buildDocument(w, now)
	needsWrite := len(due) > 0 || w.mustVerifyObject
	backoffEnd := c.backoffEnd(w, doc, due)
	switch {
	case doc == nil, !needsWrite && dueAt.IsZero():
		c.makeWriterIdle(w)
	case !needsWrite:
		c.sleepUntilRetry(w, dueAt)
	case backoffEnd.After(now):
		c.sleepUntilRetry(w, backoffEnd)
	case w.needsLogEnd:
		w.state = writerAwaitingLogEnd
		c.writersNeedingLogEnd = append(c.writersNeedingLogEnd, w)
	default:
		c.startWrite(w, doc, due, now, work)
	}
}

// handleTargetLayoutChange is called for a writer after a change of the policy.
// It reports whether the target now has separate objects for the components
// instead of a common one, or the reverse. In this case it wakes the writers of
// the new objects.
func (c *Core) handleTargetLayoutChange(o Object) bool {
	g := c.view.Group(o.Group)
	spec := g.TargetSpec(o.Target)
	wasPerComponent := o.Component != ""
	if spec == nil || spec.Observe || c.opts.PerComponent(o.Group, *spec) == wasPerComponent {
		return false
	}
	c.verifyTarget(g, spec)
	return true
}

// makeWriterIdle makes a writer idle. It removes the writer, unless that has to
// remember a rejected entry, an election or a repair.
func (c *Core) makeWriterIdle(w *writer) {
	w.state = writerIdle
	if len(w.rejectedIntents) == 0 && w.lastReelectionCause.IsZero() && w.repairs == 0 {
		delete(c.writers, w.object)
	}
}

// hasNewerIntent reports whether a document has newer leader info than the last
// one, or a newer cause for an election. If so, the writer does not wait for
// the end of the backoff.
func (w *writer) hasNewerIntent(doc *Document) bool {
	last := w.document
	if last == nil {
		return false
	}
	return doc.Sequence > last.Sequence || doc.ReelectCause.After(last.ReelectCause)
}

// startWrite makes the next Poll return a write. It resets the flags first, so
// that a change during the write leads to another one.
func (c *Core) startWrite(w *writer, doc *Document, due []string, now time.Time, work *Work) {
	doc.Fresh = doc.Fresh || w.bypassCache
	if w.hasNewerIntent(doc) {
		w.resetBackoff()
	}

	c.nextID++
	w.state = writerWriting
	w.mustVerifyObject = false
	w.bypassCache = false
	w.needsAnotherWrite = false
	w.hasChange = false
	w.throttled = false
	w.retryAt = time.Time{}
	w.pushID = c.nextID
	w.startedAt = now
	w.document = doc
	w.componentsToPush = due
	c.writerQueues[w.object.Target].started(w)

	push := Push{ID: w.pushID, Object: w.object, Document: doc}
	if spec := c.view.Group(w.object.Group).TargetSpec(w.object.Target); spec != nil {
		push.Spec = *spec
	}
	work.Pushes = append(work.Pushes, push)
}

// Last answers [Work.Barrier] by telling the core the newest sequence of the
// log, read after the request.
func (c *Core) Last(sequence uint64) {
	for _, w := range c.writersAwaitingLogEnd {
		w.needsLogEnd = false
		w.minViewSequence = sequence
		c.enqueueWriter(w)
	}
	c.writersAwaitingLogEnd = nil
}

// Pushed tells the core the result of a write that it requested with a [Push].
// The parameter now is the time by the log's clock.
func (c *Core) Pushed(p Push, receipt Receipt, err error, now time.Time) {
	o := p.Object
	w := c.writers[o]
	if w == nil || w.state != writerWriting || w.pushID != p.ID {
		return // the write is from an earlier period in which this instance was active
	}
	c.writerQueues[o.Target].finished(w)

	w.updateRetryState(err)
	w.endLift(err)
	w.refused, w.revision = errors.Is(err, ErrPermanent), receipt.Revision
	if receipt.Wrote && c.isRepair(w, w.componentsToPush) {
		w.countRepair(now, c.opts.jitter)
	}
	w.isUndone = false
	wait := retryWait(w.failures, err, c.opts.jitter)
	if took := now.Sub(w.startedAt); took >= slowWrite && !w.throttled {
		wait = max(wait-took, 0) // or a backend that has hung would wait for both after its repair
	}
	if err == nil && !receipt.Wrote {
		// If the view still asks for a push after one that found nothing to
		// change, the target and the view disagree. Wait, instead of writing
		// again at once.
		wait = minRetryWait
	}
	w.retryAt = now.Add(wait)

	if w.document.Reelect != "" && err == nil {
		// A forced election needs no push record: the next observation of the
		// target shows its outcome.
		w.lastReelectionCause = w.document.ReelectCause
		c.enqueueWriter(w)
		return
	}

	// Writes to the built-in bucket and to observed targets leave no records.
	isJournaled := o.Target != "" && !p.Spec.Observe && c.view.Group(o.Group) != nil
	hasRecords := false
	if isJournaled {
		hasRecords = c.queuePushRecords(w, receipt, err, wait, now)
	}
	if err == nil {
		w.rememberRejected(receipt)
	}
	if hasRecords {
		w.state = writerRecordingPush
		return
	}
	c.enqueueWriter(w)
}

// rememberRejected remembers entries that the target can't store, so that they
// are not written again until the object changes.
func (w *writer) rememberRejected(receipt Receipt) {
	w.rejectedIntents = nil
	for name := range receipt.Rejected {
		if w.rejectedIntents == nil {
			w.rejectedIntents = map[string]uint64{}
		}
		w.rejectedIntents[name] = w.document.Entries[name].Sequence
	}
}

// retryRejected has an object with rejected entries written again, if it is no longer at the revision of the rejection.
func (c *Core) retryRejected(o Object, revision uint64) {
	if w := c.writers[o]; w != nil && len(w.rejectedIntents) > 0 && revision != w.revision {
		c.wakeWriter(o)
		w.mustVerifyObject, w.bypassCache = true, true
	}
}

// isRejected reports whether the last write has rejected this intent.
func (w *writer) isRejected(component string, sequence uint64) bool {
	rejected, ok := w.rejectedIntents[component]
	return ok && rejected == sequence
}

// pushRecordsApplied lets w continue once the records of its last write are in
// the view.
func (c *Core) pushRecordsApplied(w *writer) {
	w.state = writerIdle
	c.enqueueWriter(w)
}
