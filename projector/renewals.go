package projector

import (
	"context"
	"time"

	"github.com/leadership-journal/journald/alive"
	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/internal/sleep"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// renewalLog has the time from which this instance counts the lease of each
// candidate. It decides nothing. Unlike the leaseTracker, which must wait long
// enough, it is kept on a standby too, and gives no new lease when a watch
// starts again.
type renewalLog map[alive.Key]renewal

type renewal struct {
	at       time.Time
	revision uint64
	lease    time.Duration

	proof, formerProof proof // of the newest incarnation, and of the one before
}

// proof is the last time at which an incarnation is known to have run.
type proof struct {
	incarnation    string
	heardAt, until time.Time

	// resumedAt is the first heartbeat after a break, and before the proof up to that break.
	resumedAt, before time.Time
}

// Heartbeats with less than minSpacing between them have waited in a queue. So has one
// that is more than maxLateness behind its interval.
const minSpacing, maxLateness = 100 * time.Millisecond, 500 * time.Millisecond

// heartbeatReceived notes a heartbeat. Its group is nil if the view lacks it.
func (l renewalLog) heartbeatReceived(c *alive.Change, g *view.Group) {
	r := l[c.Key]
	if c.Until != 0 || c.Revision == r.revision { // a new watch repeats the heartbeats of the last one
		return
	}
	r.at, r.revision, r.lease = c.Received, c.Revision, time.Duration(c.Lease)

	switch spacing := c.Received.Sub(r.proof.heardAt); {
	case c.Incarnation != r.proof.incarnation:
		r.formerProof, r.proof = r.proof, proof{incarnation: c.Incarnation, resumedAt: c.Received} // the heartbeat may be an old one
	case g == nil || spacing < minSpacing:
	case spacing > time.Duration(g.Policy.Lease.Duration):
		r.proof.until, r.proof.resumedAt, r.proof.before = r.proof.heardAt, c.Received, r.proof.heardAt
	case spacing > time.Duration(g.Policy.Lease.RenewEvery)+maxLateness:
		r.proof.until = r.proof.heardAt // it has answered the one before
	default:
		r.proof.until = c.Received
	}
	r.proof.heardAt = c.Received
	l[c.Key] = r
}

// recordApplied starts a lease with a candidate's first term, as the active
// instance does, and forgets a candidate that leaves.
func (l renewalLog) recordApplied(r *journal.Record, result view.Result, at time.Time) {
	if result.Verdict != view.Applied {
		return
	}
	switch d := r.Event.Data.(type) {
	case *journal.Grant:
		if g := result.Group; g.Policy.Election == policy.Managed && len(g.LedBy(d.Candidate)) == 1 {
			key := alive.Key{Group: g.Name, Candidate: d.Candidate}
			last := l[key]
			last.at, last.lease = at, 0
			l[key] = last
		}
	case *journal.Leave:
		delete(l, alive.Key{Group: result.Group.Name, Candidate: d.Candidate})
	}
}

// provenUntil implements [view.Liveness.Proven]. The caller must hold p.mu.
func (p *Projector) provenUntil(h view.Holder) time.Time {
	r := p.renewals[alive.Key{Group: h.Group, Candidate: h.Candidate}]
	proof := r.proof
	if proof.incarnation != h.Incarnation {
		proof = r.formerProof
	}
	if proof.incarnation != h.Incarnation || proof.until.IsZero() {
		return p.allProvenUntil
	}

	byLog := func(at time.Time) time.Time { return p.now().Add(-time.Since(at)) }
	before := p.allProvenUntil // later if only this instance has missed the renewals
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
			for _, c := range g.Components {
				if t := c.Term; t != nil && g.Policy.Election == policy.Managed && t.StoppedAt().IsZero() {
					if proven := live.ProvenUntil(g, t); !hasHolders || proven.Before(oldest) {
						oldest, hasHolders = proven, true
					}
				}
			}
		}
	})
	return oldest, hasHolders
}

// LeaseUsed returns the part of its lease that has passed since this instance saw
// the holder of a component renew it. It is 0 without a managed term.
func (p *Projector) LeaseUsed(group, component string) float64 {
	p.mu.RLock()
	defer p.mu.RUnlock()

	g := p.core.View().Group(group)
	if p.cfg.Alive == nil || g == nil || g.Policy.Election != policy.Managed {
		return 0
	}
	c := g.Components[component]
	if c == nil || c.Term == nil {
		return 0
	}

	last, ok := p.renewals[alive.Key{Group: group, Candidate: c.Term.Candidate}]
	if !ok {
		last.at = p.startedAt
	}
	if proven := p.core.Liveness().ProvenUntil(g, c.Term); last.revision == 0 && !proven.IsZero() {
		last.at = time.Now().Add(proven.Sub(p.now())) // it has not been heard since the start
	}
	lease := max(time.Duration(g.Policy.Lease.Duration), last.lease)
	return float64(time.Since(last.at)) / float64(lease)
}
