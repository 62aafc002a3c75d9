package projector

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/view"
)

// A quiet journal looks like one whose journald is down. So the active instance stores the
// time now and then, and the next takeover states the last one.

const (
	activityPosition = "journald"

	// activityTimeout is short, since a takeover or a shutdown waits for it.
	activityTimeout = 100 * time.Millisecond

	// After a break the time is stored each second, so that short periods of activity add up.
	// But the scan of a large view may take only a tenth of that time, since the break may be due to overload.
	storeOftenFor = 15 * time.Second
	restPerScan   = 10

	// minOutage is the longest time between two active instances that is only a handover.
	minOutage = time.Second
)

// shareActivity keeps the time fresh. A standby loads it in advance, since the bucket may
// have no leader at a failover.
func (p *Projector) shareActivity(ctx context.Context) {
	var scanTook time.Duration
	for syncedAt := time.Now(); sleep.For(ctx, time.Second); {
		p.mu.RLock()
		isActive, sinceBreak := p.core.Active(), p.now().Sub(p.core.breaks.ResumedAt())
		p.mu.RUnlock()
		age := time.Since(syncedAt)
		if age >= observer.SaveInterval || (isActive && sinceBreak < storeOftenFor && age >= restPerScan*scanTook) {
			syncedAt = time.Now()
			scanTook = p.syncActivity(ctx, isActive, observer.SaveInterval)
		}
	}
}

// syncActivity stores or loads the time. After a failure an outage only seems longer.
func (p *Projector) syncActivity(ctx context.Context, isActive bool, timeout time.Duration) (scanTook time.Duration) {
	if p.cfg.Alive == nil || p.cfg.Positions == nil {
		return 0
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	store, position := observer.NewRecorder(activityPosition, nil, p.cfg.Positions), observer.Position{At: time.Now().UTC()}
	var err error
	if isActive {
		isWhole := false
		p.Read(func(*view.View) {
			defer func(began time.Time) { scanTook = time.Since(began) }(time.Now())
			isWhole = p.collectSigns(&position)
			position.Breaks = p.core.breaks
			position.Unheard = slices.AppendSeq(p.core.leases.unheardProcesses(time.Since(p.startedAt)), maps.Values(p.core.leases.inherited))
		})
		if !isWhole {
			return scanTook
		}
		err = store.SavePosition(ctx, position)
	} else {
		position, err = store.Position(ctx)
	}
	if err != nil {
		p.cfg.Logger.DebugContext(ctx, "failed to share the time of the last activity", "error", err)
		return scanTook
	}
	p.withLock(func() {
		if p.lastActive = position.At; !isActive {
			p.core.lapses.saved = savedSigns{position.AllHeard, position.Overdue}
		}
		if !isActive && !p.core.Active() {
			p.core.breaks = position.Breaks
			clear(p.core.leases.inherited)
			p.core.leases.inherit(position.Unheard)
		}
	})
	return scanTook
}

// outageStart returns [journal.Takeover.LastActive].
func (p *Projector) outageStart(ctx context.Context) time.Time {
	if p.Status().Takeover == 0 {
		return time.Time{}
	}
	timeout := activityTimeout
	p.Read(func(*view.View) {
		if p.lastActive.IsZero() {
			timeout = time.Second // it has nothing to go by otherwise
		}
	})
	p.syncActivity(ctx, false, timeout)
	p.mu.RLock()
	defer p.mu.RUnlock()
	if p.lastActive.IsZero() || time.Since(p.lastActive) <= minOutage {
		return time.Time{}
	}
	return p.lastActive
}

// shareProofs keeps the time until which all managed leaders are known to have run. The
// active instance stores it periodically, and the others load it. Heartbeats are lost with
// their servers, so nothing else dates the crash of a leader in journald's own downtime.
func (p *Projector) shareProofs(ctx context.Context, logEnd uint64) {
	if p.Wait(ctx, logEnd) != nil {
		return
	}
	store, isLoaded, hasFailed := observer.NewRecorder(proofsPosition, nil, p.cfg.Positions), false, false
	for wait := time.Duration(0); sleep.For(ctx, wait); wait = observer.SaveInterval {
		p.mu.RLock()
		oldest, hasHolders := p.core.oldestProof()
		p.mu.RUnlock()
		position := observer.Position{At: oldest}
		var err error
		switch {
		case hasHolders && (!isLoaded || !p.Status().Active):
			position, err = store.Position(ctx)
			isLoaded = err == nil
		case !oldest.IsZero():
			err = store.SavePosition(ctx, position)
		}
		if err != nil && !hasFailed && ctx.Err() == nil {
			p.cfg.Logger.Warn("failed to share the time of the last heartbeats", "error", err)
		}
		if hasFailed = err != nil; !hasFailed || !position.At.IsZero() {
			p.postToLoop(ctx, func() { p.core.lapses.allProvenUntil = position.At })
		}
	}
}

// loadProofFor gives the core the stored time for stops that have arrived before shareProofs had loaded it.
func (p *Projector) loadProofFor(ctx context.Context, stops []lateStop) {
	saved, err := observer.NewRecorder(proofsPosition, nil, p.cfg.Positions).Position(ctx)
	if err != nil {
		p.cfg.Logger.Warn("failed to load the time of the last heartbeats", "error", err)
	}
	p.postToLoop(ctx, func() { p.core.queueLapseNotes(lapsesBefore(stops, saved.At)) })
}
