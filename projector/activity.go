package projector

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/observer"
)

// A quiet journal looks like one whose journald is down. So the active instance stores the
// time now and then, and the next takeover states the last one.

const (
	activityPosition = "journald"

	// activityTimeout is short, since a takeover or a shutdown waits for it.
	activityTimeout = 100 * time.Millisecond

	// minOutage is the longest time between two active instances that is only a handover.
	minOutage = time.Second
)

// shareActivity keeps the time fresh. A standby loads it in advance, since the bucket may
// have no leader at a failover.
func (p *Projector) shareActivity(ctx context.Context) {
	for sleep.For(ctx, observer.SaveInterval) {
		p.syncActivity(ctx, p.Status().Active, observer.SaveInterval)
	}
}

// syncActivity stores or loads the time. After a failure an outage only seems longer.
func (p *Projector) syncActivity(ctx context.Context, isActive bool, timeout time.Duration) {
	if p.cfg.Alive == nil || p.cfg.Positions == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	store, position := observer.NewRecorder(activityPosition, nil, p.cfg.Positions), observer.Position{At: time.Now().UTC()}
	var err error
	if isActive {
		err = store.SavePosition(ctx, position)
	} else {
		position, err = store.Position(ctx)
	}
	if err != nil {
		p.cfg.Logger.DebugContext(ctx, "failed to share the time of the last activity", "error", err)
		return
	}
	p.withLock(func() { p.lastActive = position.At })
}

// outageStart returns [journal.Takeover.LastActive].
func (p *Projector) outageStart(ctx context.Context) time.Time {
	if p.Status().Epoch == 0 {
		return time.Time{}
	}
	p.syncActivity(ctx, false, activityTimeout)
	p.mu.RLock()
	defer p.mu.RUnlock()
	if p.lastActive.IsZero() || time.Since(p.lastActive) <= minOutage {
		return time.Time{}
	}
	return p.lastActive
}
