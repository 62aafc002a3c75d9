package election

import (
	"context"
	"errors"
	"io"
	"os"
	"strings"
	"time"

	coordination "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/uuid"
	"k8s.io/client-go/rest"

	"github.com/leadership-journal/journald/kube/internal/witness"
)

// A standby that has proof of the holder's crash releases the Lease in its place.

// processID begins the ids of all holdings of this process.
var processID = string(uuid.NewUUID()) + "/" //nolint:gochecknoglobals // its elections are started independently of each other

// isOtherProcess tells a namesake from this process. It may still work, as after its pod was deleted by force.
func isOtherProcess(h witness.Holding) bool { return h.ID != "" && !strings.HasPrefix(h.ID, processID) }

func newHolding(c *Config) witness.Holding {
	delay, err := witness.ParseDelay(os.Getenv(witness.DelayVariable))
	if err != nil {
		c.Logger.Error(err, "After a crash the next leader will wait until the Lease expires")
		return witness.Holding{}
	}
	return witness.Holding{
		ID: processID + string(uuid.NewUUID()), Candidate: PodName(),
		Container: witness.OwnContainer(c.Lock.LeaseMeta.Namespace), Delay: delay,
	}
}

// holdingFor offers no proof after an orderly end, since the exit that follows is no crash.
func (e *Elector) holdingFor(n note) witness.Holding {
	switch {
	case n.ended != nil:
		return *n.ended
	case n.Released, n.Stopping, n.Overdue:
		return witness.Holding{}
	}
	return e.holding
}

func (e *Elector) leaveTrace() {
	if e.holding.ID == "" {
		return
	}
	var err error
	if e.eraseTrace, err = witness.LeaveTrace(e.holding.ID); err != nil {
		e.config.Logger.Info("A restart after a crash will have to wait for the Lease", "error", err)
	}
}

// retireTrace keeps the trace for a Lease that is left to expire, since the process is likely to exit first.
func (e *Elector) retireTrace(work Work) {
	if work == Running && e.IsHeld() {
		time.AfterFunc(e.config.LeaseDuration, e.eraseTrace)
	} else {
		e.eraseTrace()
	}
}

func (e *Elector) newStandby() *witness.Standby {
	return &witness.Standby{Candidate: PodName(), Wake: e.changes, Kubelet: witness.Kubelet{
		Get: e.stream,
		Failed: func(err error) {
			e.config.Logger.Info("The leader's pod can't be watched, so a failover after its crash waits for the Lease", "error", err)
		},
	}}
}

// stream borrows the client of the Lease, which is all that package leaselock is given.
func (e *Elector) stream(ctx context.Context, path string, query map[string]string) (io.ReadCloser, error) {
	var api *rest.RESTClient
	if client, ok := e.config.Lock.Client.(interface{ RESTClient() rest.Interface }); ok {
		api, _ = client.RESTClient().(*rest.RESTClient)
	}
	if api == nil {
		return nil, errors.New("the lock has no REST client")
	}
	request := api.Get().AbsPath(path).SetHeader("Accept", "application/json")
	for name, value := range query {
		request.Param(name, value)
	}
	return request.Stream(ctx)
}

// releaseIfCrashed returns the newest known version of the Lease, which may be nil.
func (e *Elector) releaseIfCrashed(ctx context.Context, standby *witness.Standby, lease *coordination.Lease) *coordination.Lease {
	var h witness.Holding
	if lease != nil && lease.Spec.RenewTime != nil {
		h = witness.HoldingOf(lease.Annotations, lease.Spec.RenewTime.Time)
	}
	e.predecessor = h
	if h.Ended = standby.Check(ctx, h); h.Ended == nil {
		return lease
	}
	released, err := e.write(ctx, lease, note{Released: true, ended: &h})
	if err != nil {
		if !apierrors.IsConflict(err) && ctx.Err() == nil {
			e.config.Logger.Error(err, "Failed to release the Lease of a crashed holder")
		}
		return lease
	}
	e.config.Logger.Info("Released the Lease of a crashed holder", "holder", holderOf(lease), "reason", h.Ended.Reason)
	e.predecessor = h
	return released
}
