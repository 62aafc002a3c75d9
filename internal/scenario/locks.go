package scenario

import (
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// Timing of a simulated lock.
const (
	lockRenewPeriod = 5 * time.Second
	lockDuration    = 15 * time.Second
)

// lock simulates the leader lock of a system that runs its own election, such
// as Flink. That system also publishes its leader in the locked object, and
// journald only guards the object by watching it.
//
// If the published leader disappears, the lock tells journald whether the
// holder is still alive. The simulation therefore reports two events to the
// journal: the first renewal after an entry was erased, and the expiry.
//
// A holder renews every lockRenewPeriod until the scenario makes it silent. The
// lock then expires lockDuration after the last renewal. The zero value is a
// free lock.
type lock struct {
	holder     string
	renewedAt  time.Time
	nextChange time.Time // next renewal or expiry; zero if free or expired
}

// noHolder is the holder of a free lock.
const noHolder = ""

// setLockHolder gives an object's lock to holder, or frees it if holder is
// empty. Locks are simulated only if the policy makes the backend the
// authority.
func (w *world) setLockHolder(o *object, holder string) {
	o.lock = lock{}
	if holder != noHolder && w.scenario.policy.Authority == policy.Backend {
		o.lock = lock{holder: holder, renewedAt: w.now, nextChange: w.now.Add(lockRenewPeriod)}
	}
}

// nextLockChange returns the time at which the next lock is renewed or expires,
// or zero.
func (w *world) nextLockChange() (at time.Time) {
	for _, o := range w.objects {
		if isSooner(o.lock.nextChange, at) {
			at = o.lock.nextChange
		}
	}
	return at
}

// updateLocks renews the locks that are due, and lets those of silent holders
// expire.
func (w *world) updateLocks() error {
	for _, name := range sortedKeys(w.objects) {
		o := w.objects[name]
		l := &o.lock
		if l.nextChange.IsZero() || l.nextChange.After(w.now) {
			continue
		}

		expires := l.renewedAt.Add(lockDuration)
		switch {
		case !w.silentHolders[l.holder]:
			l.renewedAt = w.now
			l.nextChange = w.now.Add(lockRenewPeriod)
			if err := w.reportRenewal(o); err != nil {
				return err
			}
		case expires.After(w.now):
			// The holder missed a renewal, but the lock is still valid.
			l.nextChange = expires
		default:
			// The lock has expired. Observations now show no holder.
			l.nextChange = time.Time{}
			for _, component := range w.scenario.names {
				if err := w.report(o, component); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// expired reports whether the lock has expired because its holder was silent.
func (l *lock) expired() bool { return l.holder != noHolder && l.nextChange.IsZero() }

// reportRenewal appends an observation of a renewal for each component that has
// lost its entry under the current holder, unless the journal already has one.
func (w *world) reportRenewal(o *object) error {
	if o.watchStopped {
		return nil
	}

	for _, component := range w.scenario.names {
		target := w.component(component).Targets[o.name]
		awaitsRenewal := target != nil && !target.ErasedAt.IsZero() && !target.Renewed
		if !awaitsRenewal || target.Holder != o.lock.holder {
			continue
		}

		// A renewal is a write, so it gives the object a new revision.
		if err := o.backend.Write(w.ctx, Change{Component: component, Touch: true}); err != nil {
			return err
		}
		state, err := o.backend.Show(w.ctx, component)
		if err != nil {
			return err
		}

		event := w.event(journal.RoleObserver.Source(o.name), component, &journal.Watch{
			Target:   o.name,
			Revision: state.Revision,
			Sequence: state.Sequence,
			Holder:   state.Holder,
			Renewed:  true,
		})
		if err := w.appendEvent(event); err != nil {
			return err
		}
	}
	return nil
}
