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

// mode tells how the state of an object became known.
type mode int

const (
	live     mode = iota // by an event when it happened
	late                 // by an event that an interruption has delayed
	replayed             // by such an event after a restart, which may be in the journal already
	listed               // by a list of the present objects; earlier changes may be missing
	resumed              // by a list of the objects at the saved position
)

// tracker has the state of all locks, and reports the changes of their elections.
type tracker struct {
	source   *Source
	queue    *queue
	pods     *podFinder
	imported map[observer.Key]bool // see importedClusters

	mu       sync.Mutex
	locks    map[objectID]*lock
	clusters map[string]string // namespace of each Flink cluster
	refused  map[objectID]bool // Flink clusters with the name of another one
}

func newTracker(s *Source, q *queue, saved *position) *tracker {
	t := &tracker{
		source: s, queue: q, pods: &podFinder{source: s},
		locks: map[objectID]*lock{}, clusters: map[string]string{}, refused: map[objectID]bool{},
	}
	maps.Copy(t.clusters, saved.Clusters)
	return t
}

// load stores a complete list of the objects of a feed.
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
	for name, namespace := range t.clusters {
		if f.query.flink && (f.query.namespace == "" || f.query.namespace == namespace) && !t.hasCluster(name) {
			delete(t.clusters, name)
		}
	}
}

func (f *feed) id(o *kubewire.Object) objectID {
	return objectID{f.query.resource, o.Metadata.Namespace, o.Metadata.Name}
}

// isSelected reports whether an object can have an election to observe.
func (t *tracker) isSelected(id objectID, o *kubewire.Object) bool {
	if slices.ContainsFunc(o.Metadata.OwnerReferences, func(owner kubewire.OwnerReference) bool { return owner.Kind == "Node" }) {
		return false // a heartbeat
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
// must hold mu.
func (t *tracker) apply(l *lock, o *kubewire.Object, next *lockrecord.Record, how mode) {
	arrived := time.Now()
	l.revision = revisionOf(o)
	if l.record == *next && next.Renewed != "" {
		// Another part of the object has changed, which is no renewal.
		if l.cluster != "" {
			l.updateEntries(o)
			t.report(l, change{at: l.changedAt(how), reason: reasonReleased, how: how})
		}
		return
	}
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
	l.seenAt, l.renewedAt = arrived, written
	l.lapsed, l.doubtful = false, false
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
		l.doubtful = true
	case !isRenewal || l.cluster != "":
		t.report(l, c)
	}
}

// Reasons for the end of a term.
const (
	reasonReleased = "released"
	reasonExpired  = "expired"
)

// reconcile reports the state of all locks of a feed. After a restart, the
// journal may lack the newest one.
func (t *tracker) reconcile(f *feed) {
	lostAt, missed := f.contact.interruption()
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, l := range t.locks {
		if l.feed != f {
			continue
		}
		if l.hasExpired(time.Now()) {
			// An expiry among the missed changes is plausible. Any
			// other can come from a slow clock.
			l.doubtful = !missed || lostAt.IsZero() || l.hasExpired(lostAt.Add(-l.record.Duration))
			if !l.doubtful {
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

// report records the elections that have changed. The caller must hold mu.
func (t *tracker) report(l *lock, c change) {
	if l.doubtful {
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
		if before, known := l.reported[key]; known && before == session {
			continue
		}
		before := l.reported[key]
		l.reported[key] = session
		e := observer.Election{
			Key: key, Leader: leader, Since: c.at, Reason: c.reason, Ended: before,
			Complete: c.how != listed, Replayed: c.how == replayed,
			Regained: c.regained && leader != nil, Preempted: c.preempted && leader != nil,
		}
		switch {
		case leader != nil || !l.isHeld():
		case l.record.Holder == lockrecord.Taken:
			e.Reason = observer.ReasonTaken
		default:
			e.Reason = "no address is published"
		}
		if leader != nil && l.cluster == "" {
			holder, lease, namespace := l.record.Holder, l.id.name, l.id.namespace
			e.Describe = func(ctx context.Context, leader *journal.LeaderInfo) {
				t.pods.describe(ctx, namespace, lease, holder, leader)
			}
		}
		t.queue.add(key, func(ctx context.Context, to *observer.Recorder) error { return to.Record(ctx, e) })
	}
}

func (t *tracker) removeElection(l *lock, key observer.Key, at time.Time, how mode) {
	ended := l.reported[key]
	delete(l.reported, key)
	if how == replayed { // it may exist again; all that do not are removed later
		e := observer.Election{Key: key, Since: at, Reason: "the election was deleted", Replayed: true, Ended: ended}
		t.queue.add(key, func(ctx context.Context, to *observer.Recorder) error { return to.Record(ctx, e) })
		return
	}
	t.queue.add(key, func(ctx context.Context, to *observer.Recorder) error { return to.Remove(ctx, key, at) })
}

// delete ends the elections of a deleted object.
func (t *tracker) delete(f *feed, o *kubewire.Object, how mode) {
	t.mu.Lock()
	defer t.mu.Unlock()
	id := f.id(o)
	delete(t.refused, id)
	l := t.locks[id]
	if l == nil {
		return
	}
	t.remove(l, l.changedAt(how), how)
}

// remove ends the elections of a lock. The caller must hold mu.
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
