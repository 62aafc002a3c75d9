package kubernetes

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/leadership-journal/journald/internal/kubewire"
	"github.com/leadership-journal/journald/internal/lockrecord"
	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/journal"
)

// mode tells how a version of an object reached the tracker. It determines
// which clock dates the change, and whether the journal may have it already.
type mode int

const (
	live     mode = iota // a watch event, delivered as it happened
	late                 // a watch event that an interruption has delayed
	replayed             // a watch event from before a restart; possibly recorded already
	listed               // a list of the current objects; earlier changes may be missing
	resumed              // a list of the objects at the saved position; recorded already
)

// tracker turns versions of Kubernetes objects into changes of leaders.
//
// Most versions only renew a lock, and must not reach the journal. The tracker
// keeps the last state of each lock, compares each new version with it, and
// queues a report if a term has begun or ended.
//
// The feeds, one for each watch, call it concurrently. mu guards the maps below
// it and the locks in them, and is not held during requests.
type tracker struct {
	source   *Source
	queue    *queue
	pods     *podFinder
	imported map[observer.Key]bool // see importedClusters

	mu         sync.Mutex
	locks      map[objectID]*lock
	clusters   map[string]string // namespace of each Flink cluster
	duplicates map[objectID]bool // Flink clusters that are ignored because their name is taken
}

func newTracker(s *Source, q *queue, saved *position) *tracker {
	t := &tracker{
		source:     s,
		queue:      q,
		pods:       &podFinder{source: s},
		locks:      map[objectID]*lock{},
		clusters:   map[string]string{},
		duplicates: map[objectID]bool{},
	}
	maps.Copy(t.clusters, saved.Clusters)
	return t
}

// load replaces the objects of a feed by a complete list. Locks that are
// missing from the list are treated as deleted.
func (t *tracker) load(f *feed, objects []kubewire.Object, how mode) {
	if how == listed {
		t.expireBeforeInterruption(f)
	}

	f.newestWrite = time.Now()
	found := map[objectID]bool{}
	for i := range objects {
		found[f.id(&objects[i])] = true
		t.update(f, &objects[i], how)
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	for id, l := range t.locks {
		if l.feed == f && !found[id] {
			t.remove(l, l.renewedAt, how)
		}
	}

	// Free the names of Flink clusters that this list should have contained.
	for name, namespace := range t.clusters {
		inScope := f.query.flink && (f.query.namespace == "" || f.query.namespace == namespace)
		if inScope && !t.hasCluster(name) {
			delete(t.clusters, name)
		}
	}
}

func (f *feed) id(o *kubewire.Object) objectID {
	return objectID{
		resource:  f.query.resource,
		namespace: o.Metadata.Namespace,
		name:      o.Metadata.Name,
	}
}

// isSelected reports whether an object can have an election to observe.
func (t *tracker) isSelected(id objectID, o *kubewire.Object) bool {
	isNode := func(owner kubewire.OwnerReference) bool { return owner.Kind == "Node" }
	if slices.ContainsFunc(o.Metadata.OwnerReferences, isNode) {
		return false // a node's heartbeat, not an election
	}

	return !slices.ContainsFunc(t.source.selection.Exclude, func(pattern string) bool {
		name := id.name
		if strings.Contains(pattern, "/") {
			name = id.resource + "/" + id.name
		}
		matched, err := path.Match(pattern, name)
		return matched && err == nil
	})
}

// update handles a new version of an object.
func (t *tracker) update(f *feed, o *kubewire.Object, how mode) {
	arrived, id := time.Now(), f.id(o)
	record, hasLock := o.Lock(f.query.wire)

	t.mu.Lock()
	defer t.mu.Unlock()
	l := t.locks[id]
	switch {
	case !hasLock && l != nil:
		t.remove(l, arrived, how)
		return
	case !hasLock, l == nil && !t.isSelected(id, o):
		return
	case l == nil:
		l = &lock{id: id, feed: f, reported: map[observer.Key]string{}}
		if f.query.flink && !t.claimCluster(l, o) {
			return
		}
		t.locks[id] = l
	case revisionOf(o) == l.revision:
		return // a list has repeated it
	}
	t.apply(l, o, &record, how)
}

// change describes a change of a lock's holder.
type change struct {
	at     time.Time
	reason string // for a lock that is free now
	how    mode

	regained, preempted bool // see [observer.Election]
}

// apply stores a new version of a lock, and reports the changes. The caller
// must hold t.mu.
func (t *tracker) apply(l *lock, o *kubewire.Object, next *lockrecord.Record, how mode) {
	arrived := time.Now()
	l.revision = revisionOf(o)
	if l.record == *next && next.Renewed != "" {
		// The lock was not renewed, but Flink's entries may have changed.
		if l.cluster != "" {
			l.updateEntries(o)
			t.report(l, change{at: l.changedAt(how), reason: reasonReleased, how: how})
		}
		return
	}

	// If the lock expired between the two versions, end that term first. A list
	// proves no such thing, because it skips the renewals in between.
	written := l.writtenAt(next, arrived, how)
	if how != listed && l.hadLapsed(next, written) {
		t.expire(l, how)
	}

	sameTerm := isSameTerm(&l.record, next)
	isRenewal := sameTerm && l.isHeld()
	c := change{
		at:        l.acquiredAt(next, written, how),
		reason:    reasonReleased,
		how:       how,
		regained:  sameTerm && l.lapsed,
		preempted: how != listed && l.isPreemptedBy(next, written, arrived),
	}

	l.record = *next
	l.seenAt = arrived
	l.renewedAt = written
	l.lapsed = false
	l.maybeExpired = false
	if l.cluster != "" {
		l.updateEntries(o)
	}

	switch {
	case how == resumed: // the journal has the state at the saved position
		for key, leader := range l.leaders() {
			if leader != nil {
				l.reported[key] = leader.Session
			}
		}
	case how == listed && l.hasExpired(arrived):
		// The holder is dead, or its clock is slow. Wait to see if it renews.
		l.maybeExpired = true
	case !isRenewal || l.cluster != "":
		t.report(l, c)
	}
}

// Reasons for the end of a term.
const (
	reasonReleased = "released"
	reasonExpired  = "expired"
)

// reconcile reports the current state of all locks of a feed that has caught
// up, in case the journal lacks it. Clearing l.reported forces each report, and
// the recorder drops those that change nothing.
func (t *tracker) reconcile(f *feed) {
	lostAt, missed := f.contact.interruption()
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, l := range t.locks {
		if l.feed != f {
			continue
		}

		if l.hasExpired(time.Now()) {
			// Believe the expiry only if it falls in or just before a period of
			// lost changes. Any other may be due to the holder's slow clock.
			isPlausible := missed && !lostAt.IsZero() && !l.hasExpired(lostAt.Add(-l.record.Duration))
			l.maybeExpired = !isPlausible
			if isPlausible {
				clear(l.reported)
				t.expire(l, live)
			}
			continue
		}

		clear(l.reported)
		since := l.renewedAt
		if l.isHeld() {
			since = clamp(l.record.Acquired, time.Time{}, l.renewedAt)
		}
		t.report(l, change{at: since, reason: reasonReleased, how: live})
	}
}

// report queues a change for each election of l with a different leader than
// the one last reported. The caller must hold t.mu.
func (t *tracker) report(l *lock, c change) {
	if l.maybeExpired {
		return
	}

	leaders := l.leaders()
	for key := range l.reported {
		if _, exists := leaders[key]; !exists {
			t.removeElection(l, key, c.at, c.how)
		}
	}

	for key, leader := range leaders {
		session := ""
		if leader != nil {
			session = leader.Session
		}
		before, known := l.reported[key]
		if known && before == session {
			continue
		}
		l.reported[key] = session

		e := observer.Election{
			Key:       key,
			Leader:    leader,
			Since:     c.at,
			Reason:    c.reason,
			Ended:     before,
			Complete:  c.how != listed,
			Replayed:  c.how == replayed,
			Regained:  c.regained && leader != nil,
			Preempted: c.preempted && leader != nil,
		}
		if leader == nil && l.isHeld() {
			// Either journald took the lock to force an election, or Flink's
			// holder has not published this component.
			if l.record.Holder == lockrecord.Taken {
				e.Reason = observer.ReasonTaken
			} else {
				e.Reason = "no address is published"
			}
		}
		if leader != nil && l.cluster == "" {
			// Describe runs later without t.mu, so it needs copies.
			id, holder := l.id, l.record.Holder
			e.Describe = func(ctx context.Context, leader *journal.LeaderInfo) {
				t.pods.describe(ctx, id.namespace, id.name, holder, leader)
			}
		}
		t.queue.add(key, func(ctx context.Context, r *observer.Recorder) error {
			return r.Record(ctx, e)
		})
	}
}

// removeElection queues the deletion of an election. The caller must hold t.mu.
func (t *tracker) removeElection(l *lock, key observer.Key, at time.Time, how mode) {
	ended := l.reported[key]
	delete(l.reported, key)

	// After a replayed deletion the object may have been created again, so only
	// end the term. Elections that are really gone are pruned once all feeds
	// have caught up.
	if how == replayed {
		e := observer.Election{
			Key:      key,
			Since:    at,
			Reason:   "the election was deleted",
			Replayed: true,
			Ended:    ended,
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

// delete ends the elections of a deleted object.
func (t *tracker) delete(f *feed, o *kubewire.Object, how mode) {
	t.mu.Lock()
	defer t.mu.Unlock()
	id := f.id(o)
	delete(t.duplicates, id)
	l := t.locks[id]
	if l == nil {
		return
	}
	t.remove(l, l.changedAt(how), how)
}

// remove ends the elections of a lock. The caller must hold t.mu.
func (t *tracker) remove(l *lock, at time.Time, how mode) {
	for key := range l.leaders() {
		t.removeElection(l, key, at, how)
	}
	delete(t.locks, l.id)
	if l.cluster != "" && !t.hasCluster(l.cluster) {
		delete(t.clusters, l.cluster)
	}
}

// keys returns all elections that exist.
func (t *tracker) keys() map[observer.Key]bool {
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
