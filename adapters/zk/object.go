package zk

import (
	"context"
	"slices"
	"sync"

	"github.com/leadership-journal/journald/internal/lib/watchgroup"
)

// object is the set of znodes that publish the leader of one component. It
// holds the state that their writer and their watch share, for two purposes:
//
//   - It caches the newest known version, so that a write usually needs no
//     read. A write that is based on a stale version fails with a conflict.
//   - It remembers journald's own writes until the watch has seen them, so that
//     they are not reported as changes by somebody else.
//
// There is at most one write at a time, but it runs concurrently with the
// watch. mu guards the fields below it, and is not held during requests.
type object struct {
	target        *target
	component     string
	layout        layout
	path          string // node with the leader, or the directory of a latch
	fencePath     string // node with a fence that has no owner
	claimNodePath string // node that reserves path for this component, see fence

	watches watchgroup.Group

	mu                  sync.Mutex
	cachedVersion       *objectVersion // newest known version; nil if unknown
	pendingWrite        *ownWrite      // the running write; nil if there is none
	writesAwaitingWatch []ownWrite     // writes that have ended, and that the watch has not seen yet
	finishedWrites      int            // number of writes that have ended, including failed ones
}

// ownWrite is a write by journald. There is no other change between its two
// versions, because the transaction checks this.
type ownWrite struct{ before, after leadership }

// maxWritesAwaitingWatch is the number of own writes that are remembered. If
// the watch is further behind, it takes them for changes by others.
const maxWritesAwaitingWatch = 64

func newObject(t *target, component string) *object {
	chroot, entry := t.client.chroot, nodePath(t.spec, component)
	return &object{
		target:        t,
		component:     component,
		layout:        newLayout(t.spec.Layout),
		path:          chroot + entry,
		fencePath:     chroot + fencePath(t.group, t.spec, component),
		claimNodePath: chroot + claimNodePath(entry),
	}
}

// pathOwnerName returns the name, GROUP/COMPONENT, under which this component
// reserves the path of its entry.
func (o *object) pathOwnerName() string { return o.target.group + "/" + o.component }

func (o *object) isLatch() bool { return o.target.spec.Layout == Latch }

// latestVersion returns the version on which a write can be based. It comes
// from the cache, unless the cache is empty or fresh is set.
func (o *object) latestVersion(ctx context.Context, s *session, fresh bool) (*objectVersion, error) {
	o.mu.Lock()
	cached := o.cachedVersion
	o.mu.Unlock()
	if cached != nil && !fresh {
		return cached, nil
	}

	if err := s.syncWithLeader(ctx); err != nil {
		return nil, err
	}
	v, err := o.read(ctx, s)
	if err != nil {
		return nil, err
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	if o.cachedVersion == cached { // otherwise the watch has already cached a version
		o.cachedVersion = v
	}
	return v, nil
}

func (o *object) dropCache() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.cachedVersion = nil
}

// beginWrite stores a write before it is sent, because the watch may see it
// before the response arrives.
func (o *object) beginWrite(base, next *objectVersion) {
	w := &ownWrite{before: o.leadershipInVersion(base), after: o.leadershipInVersion(next)}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.pendingWrite = w
}

// endWrite stores the result of the running write. The parameter written is nil
// if the write has failed, or its outcome is unknown.
func (o *object) endWrite(base, written *objectVersion) {
	o.mu.Lock()
	defer o.mu.Unlock()
	w := o.pendingWrite
	o.pendingWrite = nil
	o.finishedWrites++

	if written == nil {
		if o.cachedVersion == base {
			o.cachedVersion = nil // the cached version may not be the newest one
		}
		return
	}

	if len(o.writesAwaitingWatch) == maxWritesAwaitingWatch {
		o.writesAwaitingWatch = slices.Delete(o.writesAwaitingWatch, 0, 1)
	}
	o.writesAwaitingWatch = append(o.writesAwaitingWatch, ownWrite{
		before: w.before,
		after:  o.leadershipInVersion(written),
	})
	o.cacheIfNewer(written)
}

// cacheIfNewer stores a version in the cache if it is newer. The caller must
// hold o.mu.
func (o *object) cacheIfNewer(v *objectVersion) {
	if o.cachedVersion == nil || v.revision >= o.cachedVersion.revision {
		o.cachedVersion = v
	}
}

// cacheWatchedVersion caches a version v that the watch has read, and that
// shows the leadership l. It returns, oldest first, journald's own writes that
// v includes and that the watch had not seen before.
func (o *object) cacheWatchedVersion(v *objectVersion, l *leadership) []ownWrite {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.cacheIfNewer(v)

	n := 0
	for n < len(o.writesAwaitingWatch) && o.writesAwaitingWatch[n].after.revision <= v.revision {
		n++
	}
	included := o.writesAwaitingWatch[:n:n]
	o.writesAwaitingWatch = slices.Clone(o.writesAwaitingWatch[n:])

	// A write without a response has no revision yet, so match it by content.
	if o.pendingWrite != nil && o.pendingWrite.after.equal(l) {
		included = append(included, ownWrite{before: o.pendingWrite.before, after: *l})
	}

	// A push beside participants fails even if it writes, so only the watch can tell the journal of it.
	return slices.DeleteFunc(included, func(w ownWrite) bool { return len(w.after.participants) > 0 })
}

func (o *object) finishedWriteCount() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.finishedWrites
}

// resetCache replaces the cache, even by an older version, because the servers
// may have been restored from a backup.
//
// If a write has ended since finishedWrites was read, the version may not have
// this write. Then resetCache changes nothing and returns false.
func (o *object) resetCache(v *objectVersion, finishedWrites int) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.finishedWrites != finishedWrites {
		return false
	}
	o.cachedVersion = v
	o.writesAwaitingWatch = nil
	return true
}
