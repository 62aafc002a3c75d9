package kubernetes

import (
	"strings"
	"sync/atomic"
	"time"

	"github.com/leadership-journal/journald/internal/observer/keys"
	"github.com/leadership-journal/journald/internal/observer/patroni"
	"github.com/leadership-journal/journald/internal/wire/kubewire"
	"github.com/leadership-journal/journald/internal/wire/lockrecord"
)

// patroniLock is the part of a lock that only Patroni's have. In a pause and in
// failsafe mode the primary works on after its lock has lapsed, so that lapse is
// held back until the next holder is known.
type patroniLock struct {
	isFailsafe bool
	heldBack   *holderChange

	failedAt atomic.Pointer[time.Time] // of the last look at the members, if it found no working primary

	// Only the writes in the queue use these.
	isInDoubt bool // the members don't show whether the holder works
	memory    keys.Memory
}

func (l *lock) isHeldBack() bool { return l.patroni != nil && l.patroni.heldBack != nil }

// patroniObject is what Patroni keeps in an object beside its lock.
type patroniObject struct {
	config      patroni.Config
	syncStandby string
	labels      map[string]string
}

// siblingID returns another object of a lock's cluster.
func (l *lock) siblingID(suffix string) objectID {
	id := l.id
	id.name = strings.TrimSuffix(id.name, "-leader") + suffix
	return id
}

func (l *lock) configID() objectID { return l.siblingID("-config") }

// notePatroniConfig keeps the configuration and the synchronous replicas of a cluster. The caller must
// hold t.mu, as for the methods below.
func (t *lockTracker) notePatroniConfig(id objectID, o *kubewire.Object) {
	switch a := o.Metadata.Annotations; {
	case strings.HasSuffix(id.name, "-config") && a["config"] != "":
		wasPaused := t.isPaused(id)
		t.patroniObjects[id] = patroniObject{config: patroni.ParseConfig([]byte(a["config"])), labels: o.Metadata.Labels}
		if wasPaused && !t.isPaused(id) {
			t.endPause(id)
		}
	case strings.HasSuffix(id.name, "-sync") && a["sync_standby"] != "":
		t.patroniObjects[id] = patroniObject{syncStandby: a["sync_standby"]}
	default:
		delete(t.patroniObjects, id)
	}
}

func (t *lockTracker) isPaused(config objectID) bool {
	return bool(t.patroniObjects[config].config.IsPaused)
}

// isFailsafe prefers the configuration, since the lock keeps its annotation when the mode is turned off.
func (t *lockTracker) isFailsafe(l *lock) bool {
	o, isKnown := t.patroniObjects[l.configID()]
	return l.patroni.isFailsafe && (!isKnown || bool(o.config.IsFailsafe))
}

// endPause reports the lapse that a cluster's pause has held back. From now on
// a primary needs the lock.
func (t *lockTracker) endPause(config objectID) {
	for _, l := range t.locks {
		if !l.isHeldBack() || l.configID() != config {
			continue
		}
		lapse := *l.patroni.heldBack
		if l.patroni.heldBack = nil; !t.holdBack(l, lapse) {
			t.reportLeaderChanges(l, lapse)
			t.readPatroniMember(l, liveEvent)
			t.markKnown(l, false)
		}
	}
}

// holdBack reports whether the primary may work on after the lapse of its lock.
func (t *lockTracker) holdBack(l *lock, c holderChange) bool {
	switch {
	case l.patroni == nil:
		return false
	case t.isPaused(l.configID()):
		t.markUnknown(l, c.renewed, patroni.Paused)
	case t.isFailsafe(l):
		t.markUnknown(l, c.renewed, patroni.Failsafe)
	default:
		return false
	}
	l.patroni.heldBack = &c
	return true
}

// updatePatroni is called before the next version of a lock is applied. It settles
// a lapse that was held back.
func (t *lockTracker) updatePatroni(l *lock, o *kubewire.Object, next *lockrecord.Record, how deliveryMode) {
	if !o.IsPatronis() {
		return
	}
	if l.patroni == nil {
		l.patroni = &patroniLock{}
	}
	// The next version can show a lapse before reportExpired does.
	if how != currentList && !l.isUnrenewedBy(next) && l.expiredBeforeWrite(next, l.writtenAt(next, t.deliveryOf(o, how))) {
		t.expire(l, how)
	}
	failsafe := o.Metadata.Annotations["failsafe"]
	l.patroni.isFailsafe = failsafe != "" && failsafe != "{}"
	if !l.isHeldBack() || l.isUnrenewedBy(next) {
		return
	}

	lapse, isBack := *l.patroni.heldBack, next.Holder == l.record.Holder
	l.patroni.heldBack = nil
	if !isBack {
		t.reportLeaderChanges(l, lapse)
	}
	// In failsafe mode nobody takes over from a primary that works.
	t.markKnown(l, !isBack && !t.isPaused(l.configID()))
}
