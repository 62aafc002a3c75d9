package projector

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/alive"
	"github.com/leadership-journal/journald/internal/lib/sleep"
	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// A lease must count from the latest possible renewal, and a gap from the last one that is
// certain (rule Downtime). This file has the second.

// provenUntil implements [view.Liveness.Proven]. The caller must hold p.mu.
func (p *Projector) provenUntil(h view.Holder) time.Time {
	proof := p.renewals[alive.Key{Group: h.Group, Candidate: h.Candidate}].proofOf(h.Incarnation)
	before := p.allProvenUntil // later if only this instance has missed the renewals
	if len(p.core.View().ClockSteps()) > 0 && before.After(p.now()) {
		before = time.Time{} // it is by the clock before a step
	}
	if !p.isManaged(h.Group) {
		before, proof.before = time.Time{}, time.Time{} // these are about leases
	}
	if proof.until.IsZero() {
		return before
	}

	byLog := p.byLogClock
	if !proof.before.IsZero() && byLog(proof.before).After(before) {
		before = byLog(proof.before)
	}
	// After a break of more than a lease the holder has stopped its work, although it
	// renews again. It gets a lease to report that.
	lease := time.Duration(p.core.View().Group(h.Group).Policy.Lease.Duration)
	if !before.IsZero() && byLog(proof.resumedAt).Sub(before) > lease && proof.until.Sub(proof.resumedAt) < lease {
		return before
	}
	return byLog(proof.until)
}

// byLogClock converts a time of this instance. The caller must hold p.mu.
func (p *Projector) byLogClock(at time.Time) time.Time { return p.now().Add(-time.Since(at)) }

// proofsPosition is the name under which shareProofs stores its time.
const proofsPosition = "heartbeats"

// shareProofs keeps the time until which all managed leaders are known to have run. The
// active instance stores it periodically, and the others load it. Heartbeats are lost with
// their servers, so nothing else dates the crash of a leader in journald's own downtime.
func (p *Projector) shareProofs(ctx context.Context, logEnd uint64) {
	if p.Wait(ctx, logEnd) != nil {
		return
	}
	store, isLoaded, hasFailed := observer.NewRecorder(proofsPosition, nil, p.cfg.Positions), false, false
	for wait := time.Duration(0); sleep.For(ctx, wait); wait = observer.SaveInterval {
		oldest, hasHolders := p.oldestProof()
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
			p.withLock(func() { p.allProvenUntil = position.At })
		}
	}
}

// oldestProof returns the time until which all working holders of managed terms are known
// to have run. It is zero if nothing is known of one.
func (p *Projector) oldestProof() (oldest time.Time, hasHolders bool) {
	p.ReadLive(func(v *view.View, _ time.Time, live view.Liveness) {
		for _, g := range v.Groups() {
			if g.Policy.Election != policy.Managed {
				continue
			}
			for _, c := range g.Components {
				if t := c.Term; t != nil && t.StoppedAt().IsZero() {
					if proven := live.ProvenUntil(g, t); !hasHolders || proven.Before(oldest) {
						oldest, hasHolders = proven, true
					}
				}
			}
		}
	})
	return oldest, hasHolders
}
