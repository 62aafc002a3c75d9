package k8s

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"encoding/json/jsontext"
	"encoding/json/v2"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/leadership-journal/journald/internal/lib/watchgroup"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/projector"
)

// object is one ConfigMap or Lease of a target. It holds the state that the
// writer and the watch of that object share, for two purposes:
//
//   - It caches the newest known version, so that a write usually needs no
//     read. A write that is based on a stale version fails with a conflict.
//   - It remembers journald's own writes, so that the watch does not report
//     them as changes by somebody else.
//
// There is at most one write at a time, but it runs concurrently with the
// watch. mu guards the fields below it, and is not held during requests.
type object struct {
	resource
	target    *target
	component string // component of the object, or allComponents
	reader    entryReader
	layout    layout // layout for writing; nil if journald never writes the object
	subject   string // its SubjectAnnotation

	watches watchgroup.Group
	aliveAt atomic.Pointer[time.Time] // a copy of that in its watch's lockState
	refused atomic.Pointer[string]    // a component of the last push, if that was refused

	mu           sync.Mutex
	cached       *objectVersion  // newest known version; nil if unknown
	expected     map[string]bool // components to report even if they have no entry
	withLeader   map[string]bool // components that have a leader in the journal
	pendingWrite *leadership     // the running write; nil if there is none
	ownRevisions []uint64        // revisions of journald's last writes, at most maxOwnRevisions
}

// maxOwnRevisions is the number of own writes that are remembered. If the watch
// is further behind, it takes them for changes by others.
const maxOwnRevisions = 64

func newObject(t *target, component string) *object {
	k, _ := kindByName(objectKind(t.spec)) // the description is valid, so there is no error
	o := &object{
		resource: resource{
			client:      t.client,
			kind:        k,
			namespace:   t.spec.Namespace,
			name:        objectName(t.group, t.spec, component),
			observeOnly: t.spec.Guarded || t.spec.Observe,
		},
		target:    t,
		component: component,
		reader:    newEntryReader(t.spec, component),
		subject:   t.group,
		expected:  map[string]bool{},
	}

	o.layout, _ = o.reader.(layout)
	if component != allComponents {
		o.subject += "/" + component
		o.expected[component] = true
	} else {
		for _, name := range t.spec.Components {
			o.expected[name] = true
		}
	}
	return o
}

// expect adds components that must be reported even if they have no entry.
func (o *object) expect(components ...string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, component := range components {
		o.expected[component] = true
	}
}

// expectLeader adds a component that has a leader in the journal.
func (o *object) expectLeader(component string) {
	o.expect(component)
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.withLeader == nil {
		o.withLeader = map[string]bool{}
	}
	o.withLeader[component] = true
}

// hasRecordedLeader reports whether the journal had a leader for a component
// when the watch began.
func (o *object) hasRecordedLeader(component string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.withLeader[component]
}

func (o *object) cachedVersion() *objectVersion {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.cached
}

// latest returns the version on which a write can be based. It comes from the
// cache, unless fresh is set or the cache does not have the whole object.
func (o *object) latest(ctx context.Context, fresh bool) (*objectVersion, error) {
	cached := o.cachedVersion()
	if cached != nil && !cached.partial && !fresh {
		return cached, cached.decodeWhole(o.kind)
	}

	v, err := o.get(ctx)
	if err != nil {
		return nil, err
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	if o.cached == cached { // otherwise the watch has already cached a version
		o.cached = v
	}
	return v, v.decodeWhole(o.kind)
}

// replace writes the version next, if the object still has the version base.
func (o *object) replace(
	ctx context.Context, base *objectVersion, next *unstructured.Unstructured,
) (*objectVersion, error) {
	text, err := next.MarshalJSON()
	if err != nil {
		return nil, fmt.Errorf("encode %s: %w", &o.resource, err)
	}

	// Announce the write first, because its watch event may arrive before the
	// response does.
	pending := &objectVersion{}
	if err := json.Unmarshal(text, &pending.Object); err != nil {
		return nil, fmt.Errorf("encode %s: %w", &o.resource, err)
	}
	l := o.leadershipIn(pending)
	o.mu.Lock()
	o.pendingWrite = &l
	o.mu.Unlock()

	creating := base.whole == nil
	written, err := o.write(ctx, text, creating)

	o.mu.Lock()
	defer o.mu.Unlock()
	o.pendingWrite = nil
	if err != nil {
		if o.cached == base {
			o.cached = nil // the cached version may not be the newest one
		}
		return nil, err
	}

	if len(o.ownRevisions) == maxOwnRevisions {
		o.ownRevisions = slices.Delete(o.ownRevisions, 0, 1)
	}
	o.ownRevisions = append(o.ownRevisions, written.revision)
	o.cacheIfNewer(written)
	return written, nil
}

// cacheIfNewer stores a version in the cache if it is newer. The caller must
// hold o.mu.
func (o *object) cacheIfNewer(v *objectVersion) {
	if o.cached == nil || v.revision >= o.cached.revision {
		o.cached = v
	}
}

// cacheWatched stores a version from the watch in the cache, and reports
// whether journald has written it. The event may arrive before the response to
// the write, so the content is compared with that of the pending write.
func (o *object) cacheWatched(v *objectVersion, l leadership) (ours bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.cacheIfNewer(v)
	if slices.Contains(o.ownRevisions, v.revision) {
		return true
	}
	return o.pendingWrite != nil && o.pendingWrite.equal(l)
}

// resetCache replaces the cache by a listed version, and returns the new
// content. The listed version may be older, because the API server may have
// been restored from a backup.
//
// If a push has cached a newer version since the list request began, that one
// stays. Higher revisions of journald's own writes are forgotten, because after
// a restore others will get the same revisions.
func (o *object) resetCache(listed, cachedBeforeList *objectVersion) *objectVersion {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.cached == nil || o.cached == cachedBeforeList || o.cached.revision < listed.revision {
		o.cached = listed
	}
	o.ownRevisions = slices.DeleteFunc(o.ownRevisions, func(revision uint64) bool {
		return revision > o.cached.revision
	})
	return o.cached
}

// leadership is the part of an object's version that concerns leaders.
type leadership struct {
	revision   uint64 // resourceVersion
	sequence   uint64 // see SequenceAnnotation
	owner      string // see OwnerAnnotation
	holder     string // holder of the lock; "" if the lock is free or has expired
	lockRecord string // the lock as JSON, which changes with each renewal

	// These two are for a guarded object, see projector.Observation.
	lastRenewal time.Time
	isDeleted   bool

	// isElection is set if the object is only a lock. Its holder is then in
	// entries, and holder is empty unless journald has taken the lock.
	isElection bool

	since   time.Time                      // see projector.Observation.Since
	entries map[string]*journal.LeaderInfo // leaders by component; must not be changed
	data    jsontext.Value                 // raw data of a ConfigMap

	managers func() []metav1.ManagedFieldsEntry // nil for another system's object
}

func (o *object) leadershipIn(v *objectVersion) leadership {
	return o.leadershipAfter(leadership{}, v)
}

// leadershipAfter returns the leadership in a version. If the data has not
// changed since the previous version, it reuses the entries. This is so after
// each renewal of a lock.
func (o *object) leadershipAfter(before leadership, v *objectVersion) leadership {
	l := leadership{
		revision:   v.revision,
		sequence:   v.fence(),
		owner:      v.owner(),
		lockRecord: o.lockRecord(v),
		isElection: o.target.spec.Kind == Election,
		isDeleted:  o.target.spec.Guarded && v.raw == nil && !v.partial,
	}
	if !o.observeOnly {
		l.managers = lazyManagers(v.raw)
	}
	if l.isElection {
		if lock, _ := v.Lock(o.kind.wire); lock.Holder == projector.Reelection {
			l.holder = projector.Reelection
		}
	} else {
		l.holder = v.lockHolder()
		l.data = v.Data
	}

	if len(l.data) > 0 && bytes.Equal(before.data, l.data) {
		l.entries = before.entries
		return l
	}
	l.entries = map[string]*journal.LeaderInfo{}
	for component, leader := range o.reader.entries(&v.Object) {
		if o.target.spec.Shows(component) && (o.component == allComponents || o.component == component) {
			l.entries[component] = leader
		}
	}
	return l
}

// lockRecord returns the record of an object's lock, or "" if there is none.
func (o *object) lockRecord(v *objectVersion) string {
	if objectKind(o.target.spec) != Lease {
		return v.Metadata.Annotations[lockAnnotation]
	}
	if o.target.spec.Kind != Election || v.Spec.HolderIdentity == "" {
		return ""
	}
	text, err := json.Marshal(&v.Spec)
	if err != nil {
		return ""
	}
	return string(text)
}

// isHeld reports whether the lock has a holder that renews it.
func (l *leadership) isHeld() bool {
	return l.holder != "" || (l.isElection && len(l.entries) > 0)
}

// expire changes the state to that of a lock which has expired at this time.
func (l *leadership) expire(at time.Time) {
	l.holder = ""
	if l.isElection {
		l.entries = nil
		l.since = at
	}
}

// equal compares two states. It ignores the revision, and renewals of the lock.
func (l *leadership) equal(other leadership) bool {
	if l.sequence != other.sequence || l.holder != other.holder || l.owner != other.owner ||
		l.isDeleted != other.isDeleted || len(l.entries) != len(other.entries) {
		return false
	}
	if len(l.data) > 0 && bytes.Equal(l.data, other.data) {
		return true
	}
	for component, leader := range l.entries {
		if !leader.Equal(other.entries[component]) {
			return false
		}
	}
	return true
}

func (l *leadership) observation(component string) projector.Observation {
	return projector.Observation{
		Component:   component,
		Revision:    l.revision,
		Sequence:    l.sequence,
		Owner:       l.owner,
		LastRenewal: l.lastRenewal,
		Deleted:     l.isDeleted,
		Entry:       l.entries[component],
		Holder:      l.holder,
		Since:       l.since,
	}
}
