package k8s

import (
	"context"
	"errors"
	"fmt"
	"time"

	"encoding/json/jsontext"
	"encoding/json/v2"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/lib/validname"
	"github.com/leadership-journal/journald/internal/wire/lockrecord"
	"github.com/leadership-journal/journald/projector"
)

var (
	errGuarded    = errors.New("the object is a live system's own, and its entries are never written")
	errNoDuration = errors.New("the lock does not say how long it is held")
	errNotRenewed = errors.New("the holder has not renewed its lock, which is left to expire")
)

// reelect takes the lock of another system's election away from its holder. The
// holder then notices that it has lost the lock, and the system elects again.
//
// It changes only the record of the lock, and only if the object has not
// changed since it was read. If the lock has another holder by now, or a
// guarded object has all entries again, it does nothing.
//
// journald never writes the lock a second time. It expires like that of a
// holder that has crashed, also if journald ends in the meantime.
//
// There are two uses. For a guarded object, such as Flink's ConfigMap, the
// holder has stopped publishing its leaders. For an observed election,
// leadership is to move away from the holder.
//
// That move costs one lease and one retry period: 15 to 24 s with client-go's defaults, and some 70 s with
// Druid's elector, which was tested without Druid itself. Any participant may win, even an excluded one,
// and with Flink and Druid often the former holder.
func (o *object) reelect(ctx context.Context, doc *projector.Document) (projector.Receipt, error) {
	if doc.Reelect == "" {
		return projector.Receipt{}, fmt.Errorf("%w: %s: %w", projector.ErrPermanent, &o.resource, errGuarded)
	}

	read := o.get
	if !o.target.spec.Guarded {
		read = o.awaitRenewal
	}
	base, err := read(ctx)
	if err != nil {
		return projector.Receipt{}, err
	}

	receipt := projector.Receipt{Revision: base.revision}
	if !o.isHeldBy(base, doc.Reelect) {
		return receipt, nil
	}
	if o.target.spec.Guarded && !o.lacksEntry(base, doc) {
		return receipt, nil
	}

	if err := base.decodeWhole(o.kind); err != nil {
		return receipt, err
	}
	next := base.whole.DeepCopy()
	if err := o.takeLock(next); err != nil {
		return receipt, fmt.Errorf("%w: %s: %w", projector.ErrPermanent, &o.resource, err)
	}
	text, err := next.MarshalJSON()
	if err != nil {
		return receipt, fmt.Errorf("encode %s: %w", &o.resource, err)
	}

	// Bypass o.replace, which would hide the write from the watch's reports.
	const creating = false
	written, err := o.write(ctx, text, creating)
	if err != nil {
		return projector.Receipt{}, fmt.Errorf("take the lock for a new election: %w", err)
	}
	return projector.Receipt{Revision: written.revision, Wrote: true}, nil
}

// lacksEntry reports whether the object lacks an entry of the document.
func (o *object) lacksEntry(v *objectVersion, doc *projector.Document) bool {
	entries := o.reader.entries(&v.Object)
	for component := range doc.Entries {
		if entries[component] == nil {
			return true
		}
	}
	return false
}

// isHeldBy reports whether the lock of the object has this holder.
func (o *object) isHeldBy(v *objectVersion, holder string) bool {
	lock, _ := v.Lock(o.kind.wire)
	leader := lock.Leader()
	return leader != nil && leader.Candidate == validname.Of(holder)
}

// awaitRenewal polls readsPerLease times in a lease, within these intervals.
const (
	readsPerLease   = 30
	minLockInterval = 20 * time.Millisecond
	maxLockInterval = time.Second
)

// awaitRenewal reads the object until the record of its lock changes, or ctx
// ends. So the returned version is that of a holder which has just renewed its
// lock.
//
// Without a renewal the lock is about to expire. Taking it would prolong the
// time without a leader.
func (o *object) awaitRenewal(ctx context.Context) (*objectVersion, error) {
	first, err := o.get(ctx)
	if err != nil {
		return nil, err
	}
	lock, _ := first.Lock(o.kind.wire)
	if lock.Leader() == nil {
		return first, nil
	}

	interval := min(max(lock.Duration/readsPerLease, minLockInterval), maxLockInterval)
	for sleep.For(ctx, interval) {
		v, err := o.get(ctx)
		if ctx.Err() != nil {
			break
		}
		if err != nil {
			return nil, err
		}
		if now, _ := v.Lock(o.kind.wire); now != lock {
			return v, nil
		}
	}
	return nil, fmt.Errorf("%s: %w", &o.resource, errNotRenewed)
}

// takeLock writes journald's name into the record of a lock.
//
// In an observed lock nothing else changes. So the lock expires when that of a
// crashed holder would, in the format and by the rules of each library, and
// without journald's clock: one lease after the last renewal, or after the
// electors have seen the change. The former holder has stopped by then.
//
// The lock of a guarded object expires sooner, after 8/15 of the lease. This is
// 8 s of Flink's 15 s. The former holder tries to renew the lock every third of
// the lease, and stops at once.
//
// The field for the holder is never empty: in that case, Flink 2.3.0 would
// become the leader twice, and exit.
func (o *object) takeLock(next *unstructured.Unstructured) error {
	if o.kind.name == Lease {
		if !isElectionLock(next) {
			return errNoDuration
		}
		return unstructured.SetNestedField(next.Object, projector.Reelection, "spec", "holderIdentity")
	}

	text := next.GetAnnotations()[lockAnnotation]
	old, err := lockrecord.Parse([]byte(text))
	if err != nil {
		return fmt.Errorf("the lock: %w", err)
	}
	if old.Duration <= 0 {
		return errNoDuration
	}

	changes := map[string]any{"holderIdentity": projector.Reelection}
	if o.target.spec.Guarded {
		now := o.client.opts.Now().UTC()
		changes["acquireTime"] = now.Format(metav1.RFC3339Micro)

		// Backdate the renewal, so that only a part of the lease remains.
		remaining := old.Duration * 8 / 15
		changes["renewTime"] = now.Add(remaining - old.Duration).Format(metav1.RFC3339Micro)
		changes["leaderTransitions"] = old.Transitions + 1
	}

	if text, err = replaceMembers(text, changes); err != nil {
		return err
	}
	setAnnotations(next, map[string]string{lockAnnotation: text})
	return nil
}

// replaceMembers returns a JSON object with new values for some members. It
// keeps the others, which the library of the lock's holder has written.
func replaceMembers(object string, changes map[string]any) (string, error) {
	members := map[string]jsontext.Value{}
	if err := json.Unmarshal([]byte(object), &members); err != nil {
		return "", fmt.Errorf("the lock: %w", err)
	}

	for name, value := range changes {
		text, err := json.Marshal(value)
		if err != nil {
			return "", fmt.Errorf("encode the lock: %w", err)
		}
		members[name] = text
	}

	text, err := json.Marshal(members, json.Deterministic(true))
	if err != nil {
		return "", fmt.Errorf("encode the lock: %w", err)
	}
	return string(text), nil
}
