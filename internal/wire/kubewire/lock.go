package kubewire

import (
	"strconv"
	"time"

	"github.com/leadership-journal/journald/internal/wire/lockrecord"
)

// Lock returns the state of the leader election that uses this object as its
// lock. Clients keep that state in one of three places:
//   - in the spec, if the object is a Lease;
//   - as JSON in the annotation [lockrecord.Annotation];
//   - in one annotation per field, as Patroni does.
//
// It returns false if the object has no such state, or if that is invalid.
func (o *Object) Lock(k Kind) (lockrecord.Record, bool) {
	if k == Lease {
		return lockrecord.Record{
			Holder:      o.Spec.HolderIdentity,
			Acquired:    o.Spec.AcquireTime,
			Renewed:     o.Spec.RenewTime,
			Transitions: o.Spec.LeaseTransitions,
			Duration:    time.Duration(o.Spec.LeaseDurationSeconds) * time.Second,
		}, true
	}

	text := o.Metadata.Annotations[lockrecord.Annotation]
	if text == "" {
		return patroniLock(o.Metadata.Annotations)
	}
	r, err := lockrecord.Parse([]byte(text))
	return r, err == nil
}

// HasLock reports whether an object other than a Lease has the annotations of a
// lock, which may be unreadable.
func (o *Object) HasLock() bool {
	return o.Metadata.Annotations[lockrecord.Annotation] != "" || o.IsPatronis()
}

// IsPatronis reports whether the object is a lock of Patroni.
func (o *Object) IsPatronis() bool {
	a := o.Metadata.Annotations
	return a[lockrecord.Annotation] == "" && a["ttl"] != "" && a["renewTime"] != "" && a["transitions"] != ""
}

// patroniLock returns the lock of a PostgreSQL cluster. Patroni has an
// annotation for each field of the record.
func patroniLock(annotations map[string]string) (lockrecord.Record, bool) {
	seconds, err := strconv.Atoi(annotations["ttl"])
	if err != nil || annotations["renewTime"] == "" {
		return lockrecord.Record{}, false
	}

	transitions, err := strconv.ParseInt(annotations["transitions"], 10, 64)
	return lockrecord.Record{
		Holder:      annotations["leader"],
		Acquired:    annotations["acquireTime"],
		Renewed:     annotations["renewTime"],
		Transitions: transitions,
		Duration:    time.Duration(seconds) * time.Second,
	}, err == nil
}
