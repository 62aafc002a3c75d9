package election

import (
	"context"
	"encoding/json"
	"io"
	"math"
	"time"

	coordination "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/utils/ptr"

	"github.com/leadership-journal/journald/kube/internal/listwatch"
	"github.com/leadership-journal/journald/kube/internal/witness"
)

const noteAnnotation = "leadership-journal.io/holder"

// note is what a holder tells the standbys. Its presence promises that the holder
// stops before its lease ends.
type note struct {
	// Renewed ties the note to one write, since stock electors keep annotations.
	Renewed   int64  `json:"renewed"`
	Pauses    bool   `json:"pauses,omitempty"`    // it outlasts an outage of the API server
	Released  bool   `json:"released,omitempty"`  // its work has stopped
	Stopping  bool   `json:"stopping,omitempty"`  // its work was told to stop, and may still do so
	Overdue   bool   `json:"overdue,omitempty"`   // its work has not stopped in time
	Successor string `json:"successor,omitempty"` // the pod that should follow

	ended *witness.Holding // that of another, for which a witness releases the Lease
}

// noteOf returns false if a stock elector has written the Lease last.
func noteOf(lease *coordination.Lease) (n note, ok bool) {
	err := json.Unmarshal([]byte(lease.Annotations[noteAnnotation]), &n)
	if err != nil || lease.Spec.RenewTime == nil || lease.Spec.RenewTime.UnixMicro() != n.Renewed {
		return note{}, false
	}
	return n, true
}

func holderOf(lease *coordination.Lease) string { return ptr.Deref(lease.Spec.HolderIdentity, "") }

// read returns nil if there is no Lease.
func (e *Elector) read(ctx context.Context) (*coordination.Lease, error) {
	ctx, cancel := context.WithTimeout(ctx, e.config.requestTimeout())
	defer cancel()
	lease, err := e.leases.Get(ctx, e.config.Lock.LeaseMeta.Name, meta.GetOptions{})
	if apierrors.IsNotFound(err) {
		return nil, nil
	}
	return lease, err
}

// write renews a Lease if it is unchanged, or creates one that has no version.
func (e *Elector) write(ctx context.Context, lease *coordination.Lease, n note) (*coordination.Lease, error) {
	ctx, cancel := context.WithTimeout(ctx, e.config.requestTimeout())
	defer cancel()

	lease = lease.DeepCopy()
	lease.Spec.RenewTime = ptr.To(meta.NowMicro())
	if n.Released || n.Stopping {
		lease.Spec.HolderIdentity, lease.Spec.LeaseDurationSeconds = ptr.To(""), ptr.To[int32](1)
	}
	if n.Stopping || n.Overdue {
		lease.Spec.LeaseDurationSeconds = ptr.To(int32(math.Ceil(e.config.notice().Seconds())))
	}
	n.Renewed, n.Pauses = lease.Spec.RenewTime.UnixMicro(), e.config.Pause > 0
	text, err := json.Marshal(n)
	if err != nil {
		return nil, err
	}
	meta.SetMetaDataAnnotation(&lease.ObjectMeta, noteAnnotation, string(text))
	if lease.Annotations, err = e.holdingFor(n).Annotate(lease.Annotations, lease.Spec.RenewTime.Time); err != nil {
		return nil, err
	}
	for key, value := range e.config.Labels {
		meta.SetMetaDataLabel(&lease.ObjectMeta, key, value)
	}

	if lease.ResourceVersion == "" {
		return e.leases.Create(ctx, lease, meta.CreateOptions{})
	}
	return e.leases.Update(ctx, lease, meta.UpdateOptions{})
}

// watch signals the changes that others make. It only saves time: each decision
// rests on a read, and the elector also polls.
func (e *Elector) watch(ctx context.Context) {
	hasWarned := false
	loop := listwatch.Loop[watch.Event]{
		Name: "the Lease", StableAfter: e.config.RetryPeriod, MaxBackoff: e.config.RetryPeriod, Open: e.openWatch,
		Handle: func(event watch.Event) {
			lease, ok := event.Object.(*coordination.Lease)
			if ok && (event.Type == watch.Deleted || holderOf(lease) != e.config.Lock.Identity()) {
				select {
				case e.changes <- struct{}{}:
				default:
				}
			}
		},
		Failed: func(_ context.Context, err error, _ bool, backoff time.Duration) time.Duration {
			if !apierrors.IsForbidden(err) {
				return backoff // the next read logs an outage
			}
			if !hasWarned {
				e.config.Logger.Info("Handovers are slow without the right to watch the Lease", "error", err)
			}
			hasWarned = true
			return e.config.LeaseDuration
		},
	}
	loop.Run(ctx)
}

func (e *Elector) openWatch(ctx context.Context, _ uint64) (listwatch.Watch[watch.Event], error) {
	w, err := e.leases.Watch(ctx, meta.ListOptions{
		FieldSelector:   fields.OneTermEqualSelector("metadata.name", e.config.Lock.LeaseMeta.Name).String(),
		ResourceVersion: "0",
	})
	if err != nil {
		return listwatch.Watch[watch.Event]{}, err
	}
	return listwatch.Watch[watch.Event]{
		Next: func() (watch.Event, uint64, error) {
			select {
			case event, isOpen := <-w.ResultChan():
				if isOpen {
					return event, 0, nil
				}
			case <-ctx.Done():
			}
			return watch.Event{}, 0, io.EOF
		},
		Close: func() error { w.Stop(); return nil },
	}, nil
}

// sleep reports whether a signal has ended it.
func sleep(ctx context.Context, d time.Duration, signal <-chan struct{}) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-signal:
		return true
	case <-timer.C:
	case <-ctx.Done():
	}
	return false
}
