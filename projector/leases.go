package projector

import (
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/lib/indexheap"
	"github.com/leadership-journal/journald/internal/observer"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// leaseTracker decides when a leader that has stopped responding can safely be
// replaced. From the heartbeats, it derives which leases have expired and which
// candidates are silent, and publishes both as a [view.Liveness].
//
// Clocks of different machines are never compared. A holder counts its lease
// from before it sends a renewal, and the tracker from after it receives that
// renewal, so the lease ends first for the holder. Points in time of type
// time.Duration, usually named at, are readings of this instance's monotonic
// clock. Those named now are by the log's clock.
//
// A lease ends in three steps, so that its holder has stopped leading before
// the next grant:
//
//  1. The holder has not renewed the lease in time, or has not released its
//     term in time after a yield. The tracker requests a tombstone.
//  2. The tombstone is written, or a newer incarnation has taken the key. The
//     holder can't renew its lease any more.
//  3. The last renewal has expired. The terms have ended, which the tracker
//     reports in Liveness.Ended.
//
// Records and heartbeats only note facts and queue the lease in leasesToCheck.
// The update method then evaluates the queued leases and those that have
// reached a deadline.
type leaseTracker struct {
	view              *view.View
	watchesHeartbeats bool // heartbeats are reported; while they are not, no lease expires

	// trackingRestarted is set after a takeover and after the start of a
	// heartbeat watch, until the next update.
	trackingRestarted bool

	// heartbeats has the newest heartbeat of each candidate. It is also
	// updated while another instance acts.
	heartbeats map[candidateKey]receivedHeartbeat

	inherited map[view.Holder]observer.Unheard // see inherit

	updatedAt       time.Duration // the time of the last update
	updatedSequence uint64        // its newest record; no lease learns of a record while the watch is lost

	// leases has one lease for each incarnation of a candidate. After a restart
	// there can be several, while the old process still holds a term.
	leases        map[candidateKey][]*candidateLease
	deadlines     indexheap.Heap[*candidateLease] // ordered by the time of the next check
	leasesToCheck []*candidateLease               // leases that the next update checks
	liveness      view.Liveness                   // the result, on which decisions are based
	expiries      []Expiry                        // tombstones that the next Poll requests

	// spared has, by group, the holders whose release is overdue, and who keep their lease while they
	// are healthy. Any record of the group may change that, since it may end a silence of all candidates.
	spared map[string][]string
}

type candidateKey struct{ group, name string }

type receivedHeartbeat struct {
	Heartbeat
	receivedAt time.Duration
}

// noDeadline is the deadline of a lease that needs no check.
const noDeadline = time.Duration(-1)

func newLeaseTracker(v *view.View) *leaseTracker {
	return &leaseTracker{view: v, heartbeats: map[candidateKey]receivedHeartbeat{}, inherited: map[view.Holder]observer.Unheard{}}
}

// reset forgets the state that only an active core needs.
func (l *leaseTracker) reset() {
	l.leases = map[candidateKey][]*candidateLease{}
	l.deadlines = indexheap.Heap[*candidateLease]{}
	l.leasesToCheck = nil
	l.expiries = nil
	l.spared = map[string][]string{}
	l.liveness = view.Liveness{
		Stale:  map[view.Holder]time.Time{},
		Lapsed: map[view.Holder]time.Time{},
		Ended:  map[view.Holder]view.Ending{},

		LastHeartbeat: l.lastHeartbeat,
		LastActive:    l.liveness.LastActive,
	}
}

// restart starts to track the leases of all groups, after a takeover or the
// start of a heartbeat watch.
func (l *leaseTracker) restart() {
	l.trackingRestarted = true
	for _, g := range l.view.Groups() {
		l.trackGroup(g)
	}
}

// trackGroup starts to track the leases of a group: those of all candidates,
// and of all holders that must renew or repeat their terms.
func (l *leaseTracker) trackGroup(g *view.Group) {
	if !l.watchesHeartbeats {
		return
	}

	for _, candidate := range g.Candidates {
		if candidate.Joined != 0 {
			l.leaseOf(g, candidate.Name, candidate.Incarnation)
		}
		l.checkCandidateSoon(g, candidate.Name)
	}
	for _, c := range g.Components {
		if t := c.Term; t != nil {
			if g.Policy.Election == policy.Managed || needsOwnLease(t) {
				l.reporterLease(g, t)
			}
			l.checkCandidateSoon(g, t.Candidate)
		}
		l.awaitSigns(g, c)
	}
	l.awaitSigns(g, nil)
}

// leaseOf returns the lease of an incarnation. If the tracker doesn't have it
// yet, a full lease begins with the next update.
func (l *leaseTracker) leaseOf(g *view.Group, name, incarnation string) *candidateLease {
	key := candidateKey{g.Name, name}
	for _, lease := range l.leases[key] {
		if lease.holder.Incarnation == incarnation {
			return lease
		}
	}

	lease := &candidateLease{
		holder:      view.Holder{Group: g.Name, Candidate: name, Incarnation: incarnation},
		nextCheckAt: noDeadline,
	}
	lease.restartCounts()
	if h, ok := l.heartbeats[key]; ok && h.Incarnation == incarnation {
		lease.ownsHeartbeatKey, lease.hasSentHeartbeat = true, true
		lease.duration = h.Lease
	}
	l.leases[key] = append(l.leases[key], lease)
	l.checkSoon(lease)
	return lease
}

// checkSoon queues a lease for the next update.
func (l *leaseTracker) checkSoon(lease *candidateLease) {
	if !lease.queuedForCheck {
		lease.queuedForCheck = true
		l.leasesToCheck = append(l.leasesToCheck, lease)
	}
}

// checkCandidateSoon queues the leases of all incarnations of a candidate.
func (l *leaseTracker) checkCandidateSoon(g *view.Group, name string) {
	for _, lease := range l.leases[candidateKey{g.Name, name}] {
		l.checkSoon(lease)
	}
}

// recordApplied updates the leases after a record was applied.
func (l *leaseTracker) recordApplied(r *journal.Record, result view.Result) {
	g := result.Group
	if !l.watchesHeartbeats {
		return
	}
	if l.noteReport(r, result); result.Verdict != view.Applied {
		return
	}

	for _, name := range l.spared[g.Name] {
		l.checkCandidateSoon(g, name)
	}
	delete(l.spared, g.Name)

	switch d := r.Event.Data.(type) {
	case *journal.Join:
		l.candidateSeen(g, d.Candidate, d.Incarnation)
		if d.Renews {
			l.restartLease(l.leaseOf(g, d.Candidate, d.Incarnation))
		}
	case *journal.Health:
		l.candidateSeen(g, d.Candidate, d.Incarnation)
	case *journal.Grant:
		// A holder's first term begins with a full lease. Another one
		// must not prolong the lease of a holder that has crashed.
		lease := l.holderLease(g, result.Component.Term)
		if len(g.LedBy(lease.holder.Candidate)) == 1 {
			lease.renew(justNow)
		}
	case *journal.Yield, *journal.Release:
		l.holderLease(g, result.Component.Term)
	case *journal.Leave:
		// Its lease is dropped now, or rule NoLeader would depend on the time of the next check.
		l.checkSoon(l.leaseOf(g, d.Candidate, d.Incarnation))
	case *journal.Revoke:
		// So is that of a replaced process, if this was its last term.
		if ended := result.Component.LastEndedTerm(); ended != nil {
			l.checkCandidateSoon(g, ended.Candidate)
		}
	case *journal.Alert:
		l.awaitSigns(g, result.Component)
	case *journal.Watch:
		if d.Follows != 0 && result.Component != nil {
			l.awaitSigns(g, result.Component)
		}
	case *journal.Policy:
		l.trackGroup(g)
	}
}

// holderLease returns the lease of a term's holder. The next update checks it.
func (l *leaseTracker) holderLease(g *view.Group, t *view.Term) *candidateLease {
	lease := l.leaseOf(g, t.Candidate, t.Incarnation)
	l.checkSoon(lease)
	return lease
}

// candidateSeen is called for a join or a health report. These renew the lease
// only if the candidate holds no term. A holder must renew its heartbeat.
func (l *leaseTracker) candidateSeen(g *view.Group, name, incarnation string) {
	if !hasJoined(g, name, incarnation) {
		return
	}

	lease := l.leaseOf(g, name, incarnation)
	l.noteHeard(lease)
	lease.see(justNow)
	if l.newestGrant(lease) == 0 {
		lease.renew(justNow)
	}
	l.checkSoon(lease)
	if _, ended := l.liveness.Ended[lease.holder]; ended || lease.isMissed {
		lease.isMissed = false
		l.view.Requeue(g.Name, name)
	}
}

// hasJoined reports whether a candidate is currently a member of g with this
// incarnation.
func hasJoined(g *view.Group, name, incarnation string) bool {
	candidate := g.Candidates[name]
	return candidate != nil && candidate.Joined != 0 && candidate.Incarnation == incarnation
}

// newestGrant returns the grant of the newest managed term that an incarnation
// holds and has not released. It returns 0 if there is none.
func (l *leaseTracker) newestGrant(lease *candidateLease) (granted uint64) {
	g := l.view.Group(lease.holder.Group)
	if g == nil || g.Policy.Election != policy.Managed {
		return 0
	}
	for _, c := range g.LedBy(lease.holder.Candidate) {
		if t := c.Term; t.Incarnation == lease.holder.Incarnation && !t.Released {
			granted = max(granted, t.Granted)
		}
	}
	return granted
}

// update updates the liveness, on which decisions depend. It returns the time
// of the next update, or noDeadline if only an event can change the result.
func (l *leaseTracker) update(now time.Time, at time.Duration) time.Duration {
	if !l.watchesHeartbeats || l.trackingRestarted {
		l.liveness.Since = now
		l.trackingRestarted = false
	}
	if !l.watchesHeartbeats {
		return noDeadline
	}

	l.updatedAt, l.updatedSequence = at, l.view.Sequence()
	toCheck := l.leasesToCheck
	l.leasesToCheck = nil
	for _, lease := range toCheck {
		lease.queuedForCheck = false
		l.check(lease, now, at)
	}

	clear(l.inherited)

	// The loop ends because checking a lease moves its deadline into the future
	// or removes it.
	for l.deadlines.Len() > 0 && l.deadlines.First().nextCheckAt <= at {
		l.check(l.deadlines.First(), now, at)
	}
	if l.deadlines.Len() == 0 {
		return noDeadline
	}
	return l.deadlines.First().nextCheckAt
}

// check updates the liveness of one incarnation, and sets the time of its next
// check. Incarnations that have left are checked too, so that they are removed.
func (l *leaseTracker) check(lease *candidateLease, now time.Time, at time.Duration) {
	lease.dateJustNow(at)
	lease.nextCheckAt = noDeadline
	if g := l.view.Group(lease.holder.Group); g != nil && l.mustTrack(g, lease) {
		l.resumeCounts(g, lease, at)
		l.checkExpiry(g, lease, now, at)
		l.endUnrenewableTerms(g, lease, now, at)
		l.checkSilence(g, lease, now, at)
		l.checkOverdue(g, lease, at)
	} else {
		l.drop(lease)
	}

	if lease.nextCheckAt == noDeadline {
		l.deadlines.Remove(lease)
	} else {
		l.deadlines.Update(lease)
	}
}

// mustTrack reports whether an incarnation's lease matters: it has joined or
// holds a term.
func (l *leaseTracker) mustTrack(g *view.Group, lease *candidateLease) bool {
	return hasJoined(g, lease.holder.Candidate, lease.holder.Incarnation) ||
		l.newestGrant(lease) != 0 || reportsTerm(g, lease.holder)
}

// drop stops tracking a lease.
func (l *leaseTracker) drop(lease *candidateLease) {
	key := candidateKey{lease.holder.Group, lease.holder.Candidate}
	l.leases[key] = slices.DeleteFunc(l.leases[key], func(other *candidateLease) bool {
		return other == lease
	})
	if len(l.leases[key]) == 0 {
		delete(l.leases, key)
	}

	delete(l.liveness.Stale, lease.holder)
	delete(l.liveness.Lapsed, lease.holder)
	delete(l.liveness.Ended, lease.holder)
}

// checkSilence updates the entry in Liveness.Stale. A candidate is silent after
// the policy's health.staleAfter without a sign of life.
func (l *leaseTracker) checkSilence(
	g *view.Group, lease *candidateLease, now time.Time, at time.Duration,
) {
	end := lease.unheard.from + time.Duration(g.Policy.Health.StaleAfter)
	if end > at {
		lease.scheduleCheckBy(end)
	}
	l.setLivenessTime(l.liveness.Stale, lease, end <= at, now.Add(lease.lastSeen-at))
	lease.scheduleCheckBy(at + time.Duration(g.Policy.Health.StaleAfter))
}

// setLivenessTime adds an incarnation to one of the maps in [view.Liveness], or
// removes it. The time of an existing entry stays. After a change, the
// decisions are made again.
func (l *leaseTracker) setLivenessTime(
	times map[view.Holder]time.Time, lease *candidateLease, isMember bool, since time.Time,
) {
	_, wasMember := times[lease.holder]
	switch {
	case isMember == wasMember:
		return
	case isMember:
		times[lease.holder] = since
	default:
		delete(times, lease.holder)
	}
	l.view.Requeue(lease.holder.Group, lease.holder.Candidate)
}

// scheduleCheckBy makes the next check happen at this time or earlier.
func (lease *candidateLease) scheduleCheckBy(at time.Duration) {
	if lease.nextCheckAt == noDeadline || at < lease.nextCheckAt {
		lease.nextCheckAt = at
	}
}

// Before reports whether this lease must be checked before another one.
func (lease *candidateLease) Before(other *candidateLease) bool {
	return lease.nextCheckAt < other.nextCheckAt
}
