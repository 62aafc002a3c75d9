package kubernetes

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/internal/wire/kubewire"
	"github.com/leadership-journal/journald/internal/wire/lockrecord"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/journal/words"
	"github.com/leadership-journal/journald/policy"
)

// deliveryMode tells how a version of an object reached the tracker. It
// determines which clock dates the change, and whether the journal may have it
// already.
type deliveryMode int

const (
	liveEvent         deliveryMode = iota // a watch event, delivered as it happened
	delayedEvent                          // a watch event that an interruption has delayed
	replayedEvent                         // a watch event from before a restart; possibly recorded already
	currentList                           // a list of the current objects; earlier changes may be missing
	savedRevisionList                     // a list of the objects at the saved position; recorded already
)

// lockTracker turns versions of Kubernetes objects into changes of leaders.
//
// Most versions only renew a lock, and must not reach the journal. The tracker
// keeps the last state of each lock, compares each new version with it, and
// queues a report if a term has begun or ended.
//
// The feeds, one for each watch, call it concurrently. mu guards the maps below
// it and the locks in them, and is not held during requests.
type lockTracker struct {
	source            *Source
	queue             *queue
	podFinder         *podFinder
	incidents         incidents
	began             time.Time
	searches          chan struct{}              // semaphore of size maxConcurrentSearches
	locksFromAuditLog map[observer.Key]bool      // see flinkLocksFromAuditLog
	savedSkews        map[string]policy.Duration // see resumePosition

	mu              sync.Mutex
	clock           serverClock
	locks           map[objectID]*lock
	flinkNamespaces map[string]string // namespace of each Flink cluster
	patroniObjects  map[objectID]patroniObject
	hasFound        bool            // there has been a lock
	knownGroups     map[string]bool // those with elections at the start, and those that nameFlinkCluster has made
}

func newTracker(s *Source, q *queue, saved *resumePosition) *lockTracker {
	t := &lockTracker{
		source:          s,
		queue:           q,
		podFinder:       &podFinder{source: s, refusedAt: map[string]time.Time{}},
		began:           time.Now(),
		searches:        make(chan struct{}, maxConcurrentSearches),
		locks:           map[objectID]*lock{},
		flinkNamespaces: map[string]string{},
		knownGroups:     map[string]bool{},
		patroniObjects:  map[objectID]patroniObject{},
		hasFound:        saved.hasFound,
		savedSkews:      saved.Skews,
		clock:           savedClock(saved),
	}
	maps.Copy(t.flinkNamespaces, saved.FlinkNamespaces)
	return t
}

// loadObjects replaces the objects of a feed by a complete list. Locks that are
// missing from the list are treated as deleted.
func (t *lockTracker) loadObjects(f *watchFeed, objects []kubewire.Object, how deliveryMode) {
	if how == currentList {
		t.expireBeforeInterruption(f)
	}

	found := map[objectID]bool{}
	for i := range objects {
		found[f.objectID(&objects[i])] = true
		t.handleUpdate(f, &objects[i], how)
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	for id, l := range t.locks {
		if l.feed == f && !found[id] {
			t.removeLock(l, l.renewedAt, how)
		}
	}

	// A Flink cluster in the query's scope that has no lock any more is gone.
	// Free its name for a cluster in another namespace.
	for name, namespace := range t.flinkNamespaces {
		inScope := f.query.selectsFlink && (f.query.namespace == "" || f.query.namespace == namespace)
		if inScope && !t.hasFlinkCluster(name) {
			delete(t.flinkNamespaces, name)
		}
	}
}

func (f *watchFeed) objectID(o *kubewire.Object) objectID {
	return objectID{
		resource:  f.query.resource,
		namespace: o.Metadata.Namespace,
		name:      o.Metadata.Name,
	}
}

// isSelected reports whether an object can have an election to observe.
func (t *lockTracker) isSelected(id objectID, o *kubewire.Object) bool {
	isNode := func(owner kubewire.OwnerReference) bool { return owner.Kind == "Node" }
	if slices.ContainsFunc(o.Metadata.OwnerReferences, isNode) {
		return false // a node's heartbeat, not an election
	}
	return !t.source.selection.excludes(id)
}

// handleUpdate handles a new version of an object.
func (t *lockTracker) handleUpdate(f *watchFeed, o *kubewire.Object, how deliveryMode) {
	arrived, id := time.Now(), f.objectID(o)
	record, hasLock := o.Lock(f.query.responseKind)
	hasQualifiedGroup := f.query.selectsFlink && t.hasQualifiedGroup(o)

	t.mu.Lock()
	defer t.mu.Unlock()
	t.notePatroniConfig(id, o)
	l := t.locks[id]
	if hasQualifiedGroup && t.leaveUnqualifiedGroup(l, o) {
		l, how = nil, currentList // the new group knows nothing of the time before
	}
	isUnreadable, isCreated := !hasLock && o.HasLock(), l == nil && how == liveEvent
	switch {
	case !hasLock && !isUnreadable && l != nil:
		t.removeLock(l, arrived, how)
		return
	case !hasLock && !isUnreadable, l == nil && !t.isSelected(id, o):
		return
	case l == nil:
		l = &lock{id: id, feed: f, reportedSessions: map[observer.Key]string{}}
		if how == savedRevisionList {
			l.skew = time.Duration(t.savedSkews[id.String()])
		}
		if f.query.selectsFlink {
			t.nameFlinkCluster(l, o, hasQualifiedGroup)
		}
		t.locks[id], t.hasFound = l, true
	case revisionOf(o) == l.revision:
		return // a list has repeated a known version
	}
	if isUnreadable {
		l.revision, l.unreadable = revisionOf(o), true
		t.markUnknown(l, arrived, "its lock can't be read")
		return
	}
	if l.unreadable { // nothing is known of the time before, as after a list
		l.unreadable, l.record.Renewed, how = false, "", currentList
		t.markKnown(l, false)
	}
	t.updatePatroni(l, o, &record, how)
	t.applyVersion(l, o, &record, how)
	t.readPatroniMember(l, how)
	if isCreated && !l.isUnknown { // it has missed the reconcile after the list
		t.markKnown(l, false)
	}
}

// markUnknown tells the journal that the leaders of a lock are not known. The
// caller must hold t.mu.
func (t *lockTracker) markUnknown(l *lock, since time.Time, reason string) {
	l.isUnknown = true
	holder := l.record.Leader()
	for key := range l.leaders() {
		t.queue.add(key, func(ctx context.Context, r *observer.Recorder) error {
			if reason == reasonLooksExpired && (r.IsUnknown(key) || r.HasEnded(ctx, key, holder)) {
				return nil
			}
			return r.Unknown(ctx, key, since, reason)
		})
	}
}

// markKnown ends the time in which the leaders of a lock were not known, also one
// that an earlier run began. isSettled tells that the journal has all of it now.
func (t *lockTracker) markKnown(l *lock, isSettled bool) {
	l.isUnknown = false
	members := l.patroni
	for key := range l.leaders() {
		t.queue.add(key, func(ctx context.Context, r *observer.Recorder) error {
			if members != nil && members.isInDoubt {
				return nil // the next look at its members ends that
			}
			return r.Known(ctx, key, isSettled)
		})
	}
}

// holderChange describes a change of a lock's holder.
type holderChange struct {
	at           time.Time
	reason       string // for a lock that is free now
	end          string // see [observer.Election]
	renewed      time.Time
	endedHolder  string
	deliveryMode deliveryMode

	renewedAfterExpiry, preempted bool // see [observer.Election]
}

// applyVersion stores a new version of a lock, and reports the changes. The
// caller must hold t.mu.
func (t *lockTracker) applyVersion(
	l *lock, o *kubewire.Object, next *lockrecord.Record, how deliveryMode,
) {
	d := t.deliveryOf(o, how)
	arrived, isFromBackup := d.arrived, l.feed.hasGoneBack || revisionOf(o) < l.revision
	l.revision = revisionOf(o)
	if l.isUnrenewedBy(next) {
		// The lock was not renewed, but Flink's entries may have changed.
		if l.flinkCluster != "" {
			l.updateFlinkEntries(o)
			t.reportLeaderChanges(l, holderChange{
				at:           l.changedAt(how),
				reason:       reasonReleased,
				deliveryMode: how,
			})
		}
		return
	}

	if how == liveEvent && l.absorbLateRenewal(next, arrived) {
		return
	}

	// If the lock expired between the two versions, end that term first. A list
	// proves no such thing, because it skips the renewals in between.
	written := l.writtenAt(next, d)
	if how != currentList && l.expiredBeforeWrite(next, written) {
		t.expireBy(l, written, how)
	}
	if (how == delayedEvent || how == replayedEvent) && d.stamp.IsZero() && l.hasImpossibleTime(next, arrived) {
		l.feed.watchHealth.markTimesUnknown()
	}

	sameTerm := isSameTerm(&l.record, next)
	isRenewal, isNew := sameTerm && l.isHeld(), l.renewalArrivedAt.IsZero()
	c := holderChange{
		at:                 l.acquiredAt(next, written, d),
		reason:             reasonReleased,
		endedHolder:        l.record.Holder,
		deliveryMode:       how,
		renewedAfterExpiry: sameTerm && l.lapsed,
		preempted:          how != currentList && l.isPreemptedBy(next, written, d),
	}
	if l.record.Holder != "" || isNew {
		l.isMutex = cmp.Or(l.record.Duration, next.Duration) == 0 || (!isNew && l.record.Duration == 0)
	}
	c.end, c.renewed = l.orderlyEnd(next.Holder != ""), l.renewalBeforeLateRelease(next, written)
	if !c.renewed.IsZero() && !l.isMutex { // client-go also releases when it has missed its renew deadline
		c.end = journal.EndLapsed
	}
	released := c.takeProof(l, o, next, written)
	defer t.noteVersion(l, next, written, c.at, released)()
	defer t.noteBreak(l, l.breakBefore(next, written, how))
	// This renewal may have waited in a stalled store, while its holder gave up.
	mayHaveWaited := isRenewal && arrived.Sub(l.renewalArrivedAt) > l.record.Duration && arrived.Sub(written) > verifyWithin
	l.storeRenewal(next, written, d)
	if l.flinkCluster != "" {
		l.updateFlinkEntries(o)
	}

	switch {
	case how == savedRevisionList: // the journal has the state at the saved position
		for key, leader := range l.leaders() {
			if leader != nil {
				l.reportedSessions[key] = leader.Session
			}
		}
	case isFromBackup && l.statesExpiry(arrived):
		l.isUndated = true // the renewals after the backup are lost
		t.awaitRenewal(l)
		return
	case (how == currentList || !l.createdAt.IsZero()) && l.hasExpired(arrived):
		t.awaitRenewal(l)
		return
	case !isRenewal || l.flinkCluster != "":
		t.reportLeaderChanges(l, c)
	}
	if l.isUnknown && !l.hasExpired(arrived) {
		t.markKnown(l, !mayHaveWaited)
	}
}

// awaitRenewal waits to see whether the holder of a lock that looks expired is
// dead, or has a slow clock. The caller must hold t.mu.
func (t *lockTracker) awaitRenewal(l *lock) {
	l.maybeExpired = true
	t.markUnknown(l, time.Now(), reasonLooksExpired)
}

// orderlyEnd returns the end of a term with a holder that has let go.
func (l *lock) orderlyEnd(hasSuccessor bool) string {
	switch {
	case l.isMutex:
		return journal.EndDeleted
	case hasSuccessor:
		return ""
	case l.patroni != nil || l.flinkCluster != "":
		return journal.EndLapsed // other members should take over
	}
	return journal.EndReleased
}

// Reasons for the end of a term.
const (
	reasonReleased = "released"
	reasonExpired  = observer.ReasonExpired
)

// reasonLooksExpired is the reason for which a leader is not known at first.
const reasonLooksExpired = "its lock looks expired, unless the holder's clock is slow"

// reconcile reports the current state of all locks of a feed that has caught
// up, in case the journal lacks it. Clearing l.reportedSessions forces each
// report, and the recorder drops those that change nothing.
func (t *lockTracker) reconcile(f *watchFeed) {
	lostAt, missed := f.watchHealth.interruption()
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, l := range t.locks {
		if l.feed != f {
			continue
		}

		if l.hasExpired(time.Now()) {
			// Report the lock as expired only if the expiry falls in or just
			// before a period in which the watch lost changes. Any other may be
			// due to the holder's slow clock.
			isPlausible := missed && !l.isUndated && !lostAt.IsZero() && !l.hasExpired(lostAt.Add(-l.record.Duration))
			if isPlausible {
				clear(l.reportedSessions)
				t.expire(l, liveEvent)
			} else {
				t.awaitRenewal(l)
			}
			continue
		}
		if l.unreadable || l.maybeExpired || l.isHeldBack() {
			continue
		}

		clear(l.reportedSessions)
		since := l.renewedAt
		if l.isHeld() {
			since = l.heldSince()
		}
		t.reportLeaderChanges(l, holderChange{at: since, reason: reasonReleased, end: l.orderlyEnd(l.isHeld()), deliveryMode: liveEvent})
		t.readPatroniMember(l, liveEvent)
		t.markKnown(l, !missed)
	}
}

// reportLeaderChanges queues a change for each election of l with a different
// leader than the one last reported. The caller must hold t.mu.
func (t *lockTracker) reportLeaderChanges(l *lock, c holderChange) {
	if l.maybeExpired {
		return
	}

	leaders := l.leaders()
	for key := range l.reportedSessions {
		if _, exists := leaders[key]; !exists {
			t.removeElection(l, key, c.at, c.deliveryMode)
		}
	}

	for key, leader := range leaders {
		session := ""
		if leader != nil {
			session = leader.Session
		}
		before, known := l.reportedSessions[key]
		if known && before == session {
			continue
		}
		l.reportedSessions[key] = session

		e := observer.Election{
			Key:             key,
			Leader:          leader,
			Since:           c.at,
			Reason:          c.reason,
			EndedSession:    before,
			EndedHolder:     c.endedHolder,
			NoChangesMissed: c.deliveryMode != currentList,
			Replayed:        c.deliveryMode == replayedEvent,
			// The coordinator of Kubernetes states no acquisition, so its sessions repeat too.
			RenewedAfterExpiry: (c.renewedAfterExpiry || (l.record.Acquired == "" && l.record.Renewed != "")) && leader != nil,
			End:                c.end,
			Renewed:            c.renewed,
			NameIsHolding:      l.patroni != nil,
			Preempted:          c.preempted && leader != nil,
		}
		if l.lapsed && l.flinkCluster == "" {
			e.LastHolder, e.HeldSince = l.record.Leader(), l.heldSince()
		}
		if leader == nil && l.isHeld() {
			e.End, e.IsUnpublished = "", true
			// Either journald took the lock to force an election, or Flink's
			// holder has not published this component.
			if l.record.Holder == lockrecord.Taken {
				e.Reason = words.Taken
			} else {
				e.Reason = "no address is published"
			}
		}
		if l.flinkCluster == "" && (leader != nil || e.LastHolder != nil) {
			t.queue.add(key, t.recordWithPod(l, e))
			continue
		}
		t.queue.add(key, func(ctx context.Context, r *observer.Recorder) error {
			return r.Record(ctx, e)
		})
	}
}

// reassertLeaders records the holders again that a former leader's late grant has displaced.
func (t *lockTracker) reassertLeaders() {
	var held []observer.Election
	t.mu.Lock()
	for _, l := range t.locks {
		if l.isHeld() && l.flinkCluster == "" && l.isStamped {
			held = append(held, observer.Election{Key: l.key(), Leader: l.record.Leader(), Since: l.renewedAt})
		}
	}
	t.mu.Unlock()

	for _, e := range held {
		if t.queue.recorder.IsDisplaced(e.Key, e.Leader, e.Since) {
			t.queue.add(e.Key, func(ctx context.Context, r *observer.Recorder) error { return r.Reassert(ctx, e) })
		}
	}
}

// removeElection queues the deletion of an election. The caller must hold t.mu.
func (t *lockTracker) removeElection(l *lock, key observer.Key, at time.Time, how deliveryMode) {
	ended := l.reportedSessions[key]
	delete(l.reportedSessions, key)

	// After a replayed deletion the object may have been created again, so only
	// end the term. Elections that are really gone are pruned once all feeds
	// have caught up.
	if how == replayedEvent {
		e := observer.Election{
			Key:          key,
			Since:        at,
			Reason:       "the election was deleted",
			Replayed:     true,
			EndedSession: ended,
		}
		t.queue.add(key, func(ctx context.Context, r *observer.Recorder) error {
			return r.Record(ctx, e)
		})
		return
	}
	t.queue.add(key, func(ctx context.Context, r *observer.Recorder) error {
		return r.Remove(ctx, key, at)
	})
}

// handleDeletion ends the elections of a deleted object.
func (t *lockTracker) handleDeletion(f *watchFeed, o *kubewire.Object, how deliveryMode) {
	t.mu.Lock()
	defer t.mu.Unlock()
	id := f.objectID(o)
	delete(t.patroniObjects, id)
	l := t.locks[id]
	if l == nil {
		return
	}
	t.removeLock(l, l.changedAt(how), how)
}

// removeLock ends the elections of a lock. The caller must hold t.mu.
func (t *lockTracker) removeLock(l *lock, at time.Time, how deliveryMode) {
	for key := range l.leaders() {
		t.removeElection(l, key, at, how)
	}
	delete(t.locks, l.id)
	if l.flinkCluster != "" && !t.hasFlinkCluster(l.flinkCluster) {
		delete(t.flinkNamespaces, l.flinkCluster)
	}
}

// skipped describes what the observer leaves out, although nobody has excluded it.
func (t *lockTracker) skipped() string {
	if refused := t.podFinder.refusedResources(); len(refused) > 0 {
		return strings.Join(refused, ", ") + ", for lack of a right that `journald observe rights` prints"
	}
	return ""
}

func (t *lockTracker) hasFoundLock() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.hasFound
}

// electionKeys returns all elections that exist.
func (t *lockTracker) electionKeys() map[observer.Key]bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	all := map[observer.Key]bool{}
	for _, l := range t.locks {
		for key := range l.leaders() {
			all[key] = true
		}
	}
	return all
}
