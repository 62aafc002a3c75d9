// Package leaselock holds a Kubernetes Lease as a lock. Unlike the elector of
// client-go it tells how much of the lease is left, renews it until the work has
// stopped, and links no clientset.
//
// A contender takes the Lease by a conditional write, if its holder or a witness has released it, or
// if the contender has seen it unchanged for its duration. A missing Lease is not free,
// since it may have been deleted under a holder. It is created blank and waited out,
// and in that time only such a holder may take it.
package leaselock

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	coordination "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/internal/lib/bootclock"
	"github.com/leadership-journal/journald/internal/lib/listwatch"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/lib/witness"
	"github.com/leadership-journal/journald/internal/wire/kubeclient"
)

var errTaken = errors.New("the Lease was taken from this holder")

// Options describe a lock. All are required.
type Options struct {
	Namespace, Name string
	Identity        string        // of this process alone
	Duration        time.Duration // whole seconds, and the same for all contenders
	Logger          *slog.Logger
	// Holding is shown to the standbys. It gets a new ID for each term.
	Holding witness.Holding
	// OnWait is called whenever the contender has to wait. holder is "" unless that was seen to renew.
	OnWait func(holder string)
}

// Lock is one contender for a Lease.
type Lock struct {
	Options
	api    *rest.RESTClient
	expiry atomic.Int64 // by the boot clock
	token  atomic.Uint64

	// The last renewal that this contender has seen, and since when. Neither a failed read
	// nor an edit of the metadata starts the wait anew, or a dead holder could stay for ever.
	seen      *coordination.Lease
	seenSince time.Duration

	standby     witness.Standby
	witnessed   chan struct{}
	predecessor witness.Holding
}

// New returns a lock. It does not connect yet.
func New(config *rest.Config, opts Options) (*Lock, error) {
	timeouts := kubeclient.Timeouts{PingAfter: opts.Duration / 5, PingTimeout: opts.Duration / 5}
	clients, err := kubeclient.New(timeouts.Configure(config), coordination.SchemeGroupVersion)
	if err != nil {
		return nil, err
	}
	l := &Lock{Options: opts, api: clients[0], witnessed: make(chan struct{}, 1)}
	l.standby.Candidate, l.standby.Wake, l.standby.Kubelet = opts.Holding.Candidate, l.witnessed, kubeclient.Kubelet(l.api, opts.Logger)
	return l, nil
}

// Predecessor returns the holding before the present one. It is for the work of [Lock.Hold].
func (l *Lock) Predecessor() witness.Holding { return l.predecessor }

// Remaining returns the time until another may take the Lease, and its whole duration.
func (l *Lock) Remaining() (left, whole time.Duration) {
	return max(time.Duration(l.expiry.Load())-bootclock.Now(), 0), l.Duration
}

// Token returns the resource version of the write that took the Lease, a fencing token.
func (l *Lock) Token() uint64 { return l.token.Load() }

// Holder returns the identity in the Lease, which may have expired.
func (l *Lock) Holder(ctx context.Context) (string, error) {
	var lease coordination.Lease
	err := l.do(ctx, l.request("GET").Name(l.Name), &lease)
	return valueOf(lease.Spec.HolderIdentity), err
}

// Hold waits for the Lease, calls work, and releases the Lease when that has returned.
// The context of the work ends with ctx, or when only a third of the lease is left.
func (l *Lock) Hold(ctx context.Context, work func(context.Context) error) error {
	lease, err := l.acquire(ctx)
	if err != nil {
		return fmt.Errorf("take the Lease %s/%s: %w", l.Namespace, l.Name, err)
	}
	working, stopWork := context.WithCancelCause(ctx)
	defer stopWork(nil)
	renewing, stopRenewing := context.WithCancel(context.WithoutCancel(ctx))
	var renewer sync.WaitGroup
	renewer.Go(func() { stopWork(l.keep(renewing, lease)) })

	err = work(working)
	stopRenewing()
	renewer.Wait()
	l.expiry.Store(0)
	if err := l.release(context.WithoutCancel(ctx)); err != nil {
		l.Logger.Warn("the Lease can't be released, so the next holder waits until it expires", "error", err)
	}
	return err
}

func (l *Lock) acquire(ctx context.Context) (*coordination.Lease, error) {
	defer l.standby.Stop()
	for ctx.Err() == nil {
		lease, err := l.read(ctx)
		if err != nil {
			return nil, err
		}
		l.predecessor = holdingOf(lease)
		if proof := l.standby.Check(ctx, l.predecessor); proof != nil {
			l.Logger.Info("releasing the Lease of a crashed holder", "holder", l.predecessor.Candidate, "reason", proof.Reason)
			if err := l.ReleaseFor(ctx, l.predecessor.ID, proof); err != nil {
				return nil, err
			}
			continue
		}
		if wait := l.observe(lease); wait > 0 {
			l.awaitChange(ctx, lease.ResourceVersion, wait)
			continue
		}

		l.Holding.ID = rand.Text()
		lease.Spec.AcquireTime, lease.Spec.LeaseTransitions = new(meta.NowMicro()), new(valueOf(lease.Spec.LeaseTransitions)+1)
		if err := l.renew(context.WithoutCancel(ctx), lease); apierrors.IsConflict(err) {
			continue
		} else if err != nil {
			return nil, err
		}
		token, err := strconv.ParseUint(lease.ResourceVersion, 10, 64)
		l.token.Store(token)
		return lease, err
	}
	return nil, context.Cause(ctx)
}

// observe returns how much longer the Lease must stay as it is.
func (l *Lock) observe(lease *coordination.Lease) time.Duration {
	last, holder, validity := l.seen, valueOf(lease.Spec.HolderIdentity), l.validity(lease)
	isSameHolder := last != nil && last.UID == lease.UID && valueOf(last.Spec.HolderIdentity) == holder
	if isSameHolder && last.Spec.RenewTime.Equal(lease.Spec.RenewTime) {
		return l.seenSince + validity - bootclock.Now()
	}
	l.seen, l.seenSince = lease.DeepCopy(), bootclock.Now()
	if validity == 0 {
		return 0
	}
	if !isSameHolder {
		reason := "it is held by " + holder
		if holder == "" {
			reason = "it was missing or emptied, and its last holder may still work"
		}
		l.Logger.Info("waiting for the Lease", "reason", reason, "wait", validity)
	}
	if last == nil {
		holder = ""
	}
	l.OnWait(holder)
	return validity
}

// validity returns how long a Lease must stay as it is before it may be taken.
func (l *Lock) validity(lease *coordination.Lease) time.Duration {
	holder := valueOf(lease.Spec.HolderIdentity)
	if isReleased := holder == "" && !isBlank(lease) && lease.Spec.AcquireTime == nil; isReleased || holder == l.Identity {
		return 0
	}
	return max(l.Duration, time.Duration(valueOf(lease.Spec.LeaseDurationSeconds))*time.Second)
}

func isBlank(lease *coordination.Lease) bool {
	return valueOf(lease.Spec.HolderIdentity) == "" && lease.Spec.RenewTime == nil
}

// awaitChange returns when the Lease may have changed, or its holder has crashed. If it can't watch, it polls.
func (l *Lock) awaitChange(ctx context.Context, version string, atMost time.Duration) {
	var waiting sync.WaitGroup
	defer waiting.Wait()
	ctx, cancel := context.WithTimeout(ctx, atMost)
	defer cancel()
	waiting.Go(func() {
		select {
		case <-l.witnessed:
			cancel()
		case <-ctx.Done():
		}
	})
	loop := listwatch.Loop[*kubeclient.Event[struct{}]]{
		Name: l.Name, StableAfter: time.Second,
		Open: kubeclient.Decoded(func(ctx context.Context, _ uint64) (io.ReadCloser, error) {
			return l.request("GET").Param("watch", "true").Param("resourceVersion", version).
				Param("fieldSelector", "metadata.name="+l.Name).Stream(ctx)
		}, kubeclient.JSON[struct{}]),
		Handle: func(*kubeclient.Event[struct{}]) { cancel() },
		Failed: func(ctx context.Context, _ error, _ bool, _ time.Duration) time.Duration {
			sleep.For(ctx, l.Duration/10)
			cancel() // the caller reads the Lease, and reports an outage
			return 0
		},
	}
	loop.Run(ctx)
}

// keep renews the Lease until ctx ends, or returns why the work must stop.
func (l *Lock) keep(ctx context.Context, lease *coordination.Lease) (err error) {
	for wait := l.Duration / 5; sleep.For(ctx, wait); {
		left, _ := l.Remaining()
		if left <= l.Duration/3 {
			return errors.Join(errors.New("the Lease was not renewed in time"), err)
		}
		inTime, cancel := context.WithTimeout(ctx, left-l.Duration/3)
		if err != nil {
			err = l.reread(inTime, lease)
		}
		if err == nil {
			err = l.renew(inTime, lease)
		}
		cancel()
		if errors.Is(err, errTaken) {
			l.expiry.Store(0)
			return err
		}
		if wait = l.Duration / 5; err != nil {
			wait = l.Duration / 60
		}
	}
	return nil
}

// reread updates the holder's copy of the Lease after a failed write.
func (l *Lock) reread(ctx context.Context, lease *coordination.Lease) error {
	found, err := l.read(ctx)
	if err != nil {
		return err
	}
	if valueOf(found.Spec.HolderIdentity) != l.Identity && !isBlank(found) {
		return errTaken
	}
	lease.ObjectMeta = found.ObjectMeta
	return nil
}

// renew writes the Lease as its holder. The lease counts from before the request.
func (l *Lock) renew(ctx context.Context, lease *coordination.Lease) error {
	sent := bootclock.Now()
	lease.Spec.HolderIdentity, lease.Spec.RenewTime = new(l.Identity), new(meta.NowMicro())
	lease.Spec.LeaseDurationSeconds = new(int32(l.Duration / time.Second))
	err := l.update(ctx, lease, l.Holding)
	if err == nil {
		l.expiry.Store(int64(sent + l.Duration))
	}
	return err
}

func (l *Lock) release(ctx context.Context) error {
	return l.releaseIf(ctx, func(lease *coordination.Lease) (witness.Holding, bool) {
		return witness.Holding{}, valueOf(lease.Spec.HolderIdentity) == l.Identity
	})
}

// ReleaseFor releases the Lease as a witness, if it still shows the holding that has ended.
func (l *Lock) ReleaseFor(ctx context.Context, holding string, proof *witness.Proof) error {
	return l.releaseIf(ctx, func(lease *coordination.Lease) (witness.Holding, bool) {
		h := holdingOf(lease)
		isHeld := h.ID == holding && h.Ended == nil
		h.Ended = proof
		return h, isHeld
	})
}

// releaseIf also removes the time of the acquisition. That tells it from the edit of
// somebody who empties the holder to force a failover, while the work still runs.
func (l *Lock) releaseIf(ctx context.Context, isOver func(*coordination.Lease) (witness.Holding, bool)) error {
	for {
		lease, err := l.read(ctx)
		if err != nil {
			return err
		}
		h, ok := isOver(lease)
		if !ok {
			return nil
		}
		lease.Spec.HolderIdentity, lease.Spec.AcquireTime, lease.Spec.RenewTime = new(""), nil, new(meta.NowMicro())
		if err := l.update(ctx, lease, h); !apierrors.IsConflict(err) {
			return err
		}
	}
}

func holdingOf(lease *coordination.Lease) witness.Holding {
	return witness.HoldingOf(lease.Annotations, valueOf(lease.Spec.RenewTime).Time)
}

func (l *Lock) update(ctx context.Context, lease *coordination.Lease, h witness.Holding) (err error) {
	if lease.Annotations, err = h.Annotate(lease.Annotations, lease.Spec.RenewTime.Time); err != nil {
		return err
	}
	return l.write(ctx, l.request("PUT").Name(l.Name), lease)
}

// read returns the Lease, and creates a blank one if there is none.
func (l *Lock) read(ctx context.Context) (*coordination.Lease, error) {
	for {
		lease := &coordination.Lease{ObjectMeta: meta.ObjectMeta{Name: l.Name}}
		err := l.do(ctx, l.request("GET").Name(l.Name), lease)
		if apierrors.IsNotFound(err) {
			err = l.write(ctx, l.request("POST"), lease)
		}
		if !apierrors.IsAlreadyExists(err) {
			return lease, err
		}
	}
}

func (l *Lock) request(verb string) *rest.Request {
	return l.api.Verb(verb).Namespace(l.Namespace).Resource("leases")
}

func (l *Lock) write(ctx context.Context, request *rest.Request, lease *coordination.Lease) error {
	body, err := json.Marshal(lease)
	if err != nil {
		return err
	}
	return l.do(ctx, request.SetHeader("Content-Type", "application/json").Body(body), lease)
}

func (l *Lock) do(ctx context.Context, request *rest.Request, answer *coordination.Lease) error {
	ctx, cancel := context.WithTimeout(ctx, l.Duration/3)
	defer cancel()
	result := request.Do(ctx)
	body, err := result.Raw()
	if err != nil {
		return result.Error() // it has the server's own words
	}
	return json.Unmarshal(body, answer)
}

func valueOf[T any](p *T) (value T) {
	if p != nil {
		return *p
	}
	return value
}
