package kubernetes

import (
	"context"
	"strings"

	"github.com/leadership-journal/journald/internal/observer"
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
}

func (l *lock) isHeldBack() bool { return l.patroni != nil && l.patroni.heldBack != nil }

// configID returns the object with the configuration of a lock's cluster.
func (l *lock) configID() objectID {
	id := l.id
	id.name = strings.TrimSuffix(id.name, "-leader") + "-config"
	return id
}

// notePatroniConfig notes whether an object pauses a cluster. The caller must
// hold t.mu, as for the methods below.
func (t *lockTracker) notePatroniConfig(id objectID, o *kubewire.Object) {
	if !strings.HasSuffix(id.name, "-config") {
		return
	}
	if patroni.IsPaused([]byte(o.Metadata.Annotations["config"])) {
		t.pausedClusters[id] = true
	} else if t.pausedClusters[id] {
		delete(t.pausedClusters, id)
		t.endPause(id)
	}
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
			t.markKnown(l, false)
		}
	}
}

// holdBack reports whether the primary may work on after the lapse of its lock.
func (t *lockTracker) holdBack(l *lock, c holderChange) bool {
	switch {
	case l.patroni == nil:
		return false
	case t.pausedClusters[l.configID()]:
		t.markUnknown(l, c.renewed, patroni.Paused)
	case l.patroni.isFailsafe:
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
	t.markKnown(l, !isBack && !t.pausedClusters[l.configID()])
}

// readPatroniMember records the state that the holder has written into its pod.
// Patroni renews the lock of a primary that has crashed or is stopping.
func (t *lockTracker) readPatroniMember(l *lock, how deliveryMode) {
	if l.patroni == nil || !l.isHeld() || (how != liveEvent && how != currentList) {
		return
	}
	namespace, name := l.id.namespace, l.record.Holder
	for key, leader := range l.leaders() {
		t.queue.add(key, func(ctx context.Context, r *observer.Recorder) error {
			pod, found := t.podFinder.findPod(ctx, namespace, name)
			if !found {
				return nil
			}
			state := &observer.MemberState{Leader: patroni.Fault([]byte(pod.Metadata.Annotations["status"]))}
			return r.Record(ctx, observer.Election{Key: key, Leader: leader, NameIsHolding: true, State: state})
		})
	}
}
