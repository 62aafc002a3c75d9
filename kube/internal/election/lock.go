package election

import (
	"context"

	coordination "k8s.io/api/coordination/v1"
	core "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/leaderelection/resourcelock"
)

// Lock returns a lock for client-go's elector. Its first Get waits until the
// Lease is acquired, which is possible because a standby calls it without a
// deadline. Its writes do nothing, and fail once the Lease is lost.
func (e *Elector) Lock() resourcelock.Interface { return &lock{elector: e} }

type lock struct {
	elector *Elector
	won     *coordination.Lease
}

func (l *lock) Get(ctx context.Context) (_ *resourcelock.LeaderElectionRecord, _ []byte, err error) {
	if l.won == nil {
		if l.won, err = l.elector.contend(); err != nil {
			<-ctx.Done() // the process is stopping, and client-go would ask again
			return nil, nil, err
		}
	}
	return resourcelock.LeaseSpecToLeaderElectionRecord(&l.won.Spec), []byte(l.Identity()), l.elector.Err()
}

func (l *lock) Create(context.Context, resourcelock.LeaderElectionRecord) error {
	return l.elector.Err()
}

func (l *lock) Update(context.Context, resourcelock.LeaderElectionRecord) error {
	return l.elector.Err()
}

func (l *lock) Identity() string { return l.elector.config.Lock.Identity() }

func (l *lock) Describe() string { return l.elector.config.Lock.Describe() }

func (l *lock) RecordEvent(what string) {
	if recorder := l.elector.config.Lock.LockConfig.EventRecorder; recorder != nil && l.won != nil {
		subject := l.won.DeepCopy()
		subject.SetGroupVersionKind(coordination.SchemeGroupVersion.WithKind("Lease"))
		recorder.Eventf(subject, core.EventTypeNormal, "LeaderElection", "%s %s", l.Identity(), what)
	}
}
