package projector

import (
	"time"

	"github.com/leadership-journal/journald/journal/alive"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// A lease must count from the latest possible renewal, and a gap from the last one that is
// certain (rule Downtime). This file finds the certain one, from the heartbeats that renewals.go keeps.

// provenUntil implements [view.Liveness.Proven].
func (l *lapseTracker) provenUntil(h view.Holder) time.Time {
	proof, g := l.proofOf(h), l.view.Group(h.Group)
	earlier := l.allProvenUntil // a proof from before this instance's unbroken row of renewals
	if g != nil {
		earlier = laterTime(earlier, l.signBeforeOutage(g, h.Candidate))
	}
	if len(l.view.ClockSteps()) > 0 && earlier.After(l.clock.log) {
		earlier = time.Time{} // it is by the clock before a step
	}
	if g == nil || g.Policy.Election != policy.Managed {
		earlier, proof.before = time.Time{}, time.Time{} // these are about leases
	}
	if g != nil && g.Policy.Election != policy.Managed && proof.until.IsZero() {
		return l.signAroundOutage(g, h)
	}
	if proof.until.IsZero() {
		return earlier
	}

	byLog := l.clock.toLog
	if !proof.before.IsZero() && byLog(proof.before).After(earlier) {
		earlier = byLog(proof.before)
	}
	if earlier.IsZero() {
		return byLog(proof.until)
	}
	// After a break of more than a lease the holder has stopped its work, although it
	// renews again. It gets a lease to report that.
	lease := time.Duration(g.Policy.Lease.Duration)
	if byLog(proof.resumedAt).Sub(earlier) > lease && proof.until.Sub(proof.resumedAt) < lease {
		return earlier
	}
	return byLog(proof.until)
}

// proofsPosition is the name under which shareProofs in activity.go stores its time.
const proofsPosition = "heartbeats"

func (l *lapseTracker) proofOf(h view.Holder) proof {
	return l.renewals[alive.Key{Group: h.Group, Candidate: h.Candidate}].proofOf(h.Incarnation)
}

// oldestProof returns the time until which all working holders of managed terms are known
// to have run. It is zero if nothing is known of one.
func (c *Core) oldestProof() (oldest time.Time, hasHolders bool) {
	live := c.Liveness()
	for _, g := range c.view.Groups() {
		if g.Policy.Election != policy.Managed {
			continue
		}
		for _, component := range g.Components {
			if t := component.Term; t != nil && t.StoppedAt().IsZero() {
				if proven := live.ProvenUntil(g, t); !hasHolders || proven.Before(oldest) {
					oldest, hasHolders = proven, true
				}
			}
		}
	}
	return oldest, hasHolders
}
