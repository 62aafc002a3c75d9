package projector

import (
	"slices"
	"time"

	"github.com/leadership-journal/journald/internal/lib/indexheap"
	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
	"github.com/leadership-journal/journald/view"
)

// Heartbeat is one revision of the key that a candidate keeps rewriting while
// it is alive. It is either a renewal of the candidate's lease, or a tombstone
// that the projector has written to end the lease.
type Heartbeat struct {
	Group, Candidate string
	Incarnation      string // identifies one run of the candidate's process
	Revision         uint64 // revision of the key; it rises with every change

	// Lease is the duration of the lease, from this renewal on. A tombstone
	// has the duration of the last renewal.
	Lease time.Duration

	// Replaces is the revision of the key before this heartbeat, or 0 if it
	// is unknown.
	Replaces uint64

	// Until is set in a tombstone: terms with an epoch up to this sequence
	// end with the lease. For a renewal it is 0.
	Until uint64
}

// Expiry is a request to end a holder's lease. Write a tombstone to the key of
// its heartbeat, if the key still has this revision. Revision 0 means that the
// key must not exist.
//
// If the holder has renewed its lease in the meantime, the revision has
// changed, and the holder keeps the lease. Otherwise it finds the tombstone at
// its next renewal, and stops leading.
type Expiry struct {
	Holder   view.Holder
	Revision uint64

	// Until is a sequence: terms with an epoch up to it end with the lease.
	Until uint64

	// Lease is the maximum time for which the holder may still lead after
	// its last renewal.
	Lease time.Duration
}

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

	updatedAt time.Duration // the time of the last update

	// leases has one lease for each incarnation of a candidate. After a restart
	// there can be several, while the old process still holds a term.
	leases        map[candidateKey][]*candidateLease
	deadlines     indexheap.Heap[*candidateLease] // ordered by the time of the next check
	leasesToCheck []*candidateLease               // leases that the next update checks
	liveness      view.Liveness                   // the result, on which decisions are based
	expiries      []Expiry                        // tombstones that the next Poll requests
}

type candidateKey struct{ group, name string }

type receivedHeartbeat struct {
	Heartbeat
	receivedAt time.Duration
}

// candidateLease is the lease of one incarnation that has joined or holds a
// term. In an external election it only tells whether the process is silent.
type candidateLease struct {
	holder view.Holder

	// renewedAt is the time of the last renewal. If no renewal was seen, it
	// is the latest possible time.
	renewedAt time.Duration

	// duration is the duration of the lease in the last renewal. The policy
	// may have changed since.
	duration time.Duration

	expired          bool          // the lease was not renewed in time
	lastSeen         time.Duration // time of the last sign of life
	ownsHeartbeatKey bool          // the key has had a heartbeat of this incarnation

	heardAtSequence uint64 // the newest record at its last heartbeat, health report or join

	// heartbeatAtSequence is the same for a heartbeat that a new watch can't merely have repeated.
	// Unlike ownsHeartbeatKey, hasSentHeartbeat outlasts the loss of the bucket.
	heartbeatAtSequence uint64
	hasSentHeartbeat    bool
	isMissed            bool // an alert ends with its next heartbeat

	renewalCutoff *renewalCutoff // nil while the holder can still renew the lease
	pendingExpiry *Expiry        // a requested tombstone without an answer

	// earlierRenewalCutoffs records when renewals were blocked for the holder's
	// older terms, until those terms have ended.
	earlierRenewalCutoffs []renewalCutoff

	// awaitsNewerHeartbeat is set if a tombstone was refused because the key
	// has changed. It is reset when the new revision arrives.
	awaitsNewerHeartbeat bool

	// refreshRenewedAt and refreshLastSeen ask the next update to set renewedAt
	// and lastSeen to the current time. The tracker is not told the time when
	// it handles a record or the start of a watch.
	refreshRenewedAt bool
	refreshLastSeen  bool

	queuedForCheck bool          // in leaseTracker.leasesToCheck
	nextCheckAt    time.Duration // time of the next check, or noDeadline

	indexheap.Position // in leaseTracker.deadlines
}

// noDeadline is the deadline of a lease that needs no check.
const noDeadline = time.Duration(-1)

// renewalCutoff states that a lease can't be renewed any more. The terms with
// an epoch up to the sequence end when the last renewal has expired.
type renewalCutoff struct {
	upToEpoch   uint64 // newest record when the lease was ended
	lastRenewal time.Duration
}

func newLeaseTracker(v *view.View) *leaseTracker {
	return &leaseTracker{view: v, heartbeats: map[candidateKey]receivedHeartbeat{}}
}

// reset forgets the state that only an active core needs.
func (l *leaseTracker) reset() {
	l.leases = map[candidateKey][]*candidateLease{}
	l.deadlines = indexheap.Heap[*candidateLease]{}
	l.leasesToCheck = nil
	l.expiries = nil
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
	}
	for _, c := range g.Components {
		if t := c.Term; t != nil && (g.Policy.Election == policy.Managed || t.IsRepeated()) {
			l.reporterLease(g, t)
		}
		l.awaitSigns(g, c)
	}
	l.awaitSigns(g, nil)

	for key, leases := range l.leases {
		if key.group == g.Name {
			for _, lease := range leases {
				l.checkSoon(lease)
			}
		}
	}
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
		holder:           view.Holder{Group: g.Name, Candidate: name, Incarnation: incarnation},
		refreshRenewedAt: true,
		refreshLastSeen:  true,
		nextCheckAt:      noDeadline,
	}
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

// recordApplied updates the leases after a record was applied.
func (l *leaseTracker) recordApplied(r *journal.Record, result view.Result) {
	g := result.Group
	if !l.watchesHeartbeats {
		return
	}
	if l.noteReport(r, result); result.Verdict != view.Applied {
		return
	}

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
		lease.refreshRenewedAt = lease.refreshRenewedAt || len(g.LedBy(lease.holder.Candidate)) == 1
	case *journal.Yield, *journal.Release:
		l.holderLease(g, result.Component.Term)
	case *journal.Stale:
		// A silent holder that has ignored a transfer may lose its
		// lease now.
		l.checkSoon(l.leaseOf(g, d.Candidate, d.Incarnation))
	case *journal.Leave:
		// Its lease is dropped now, or rule NoLeader would depend on the time of the next check.
		l.checkSoon(l.leaseOf(g, d.Candidate, d.Incarnation))
	case *journal.Alert:
		l.awaitSigns(g, result.Component)
	case *journal.Clear:
		// An alert for the whole group has ended. A holder that is now the only
		// silent candidate may lose its lease.
		if result.Component == nil {
			l.trackGroup(g)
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
	lease.refreshLastSeen = true
	lease.refreshRenewedAt = lease.refreshRenewedAt || l.newestEpoch(lease) == 0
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

// newestEpoch returns the epoch of the newest managed term that an incarnation
// holds and has not released. It returns 0 if there is none.
func (l *leaseTracker) newestEpoch(lease *candidateLease) (epoch uint64) {
	g := l.view.Group(lease.holder.Group)
	if g == nil || g.Policy.Election != policy.Managed {
		return 0
	}
	for _, c := range g.LedBy(lease.holder.Candidate) {
		if t := c.Term; t.Incarnation == lease.holder.Incarnation && !t.Released {
			epoch = max(epoch, t.Epoch)
		}
	}
	return epoch
}

// watchStarted starts every lease again, because heartbeats may have been
// missed or lost. Leases that were ended stay ended.
func (l *leaseTracker) watchStarted() {
	l.watchesHeartbeats = true
	l.trackingRestarted = true
	clear(l.heartbeats)

	for _, leases := range l.leases {
		for _, lease := range leases {
			lease.refreshRenewedAt = true
			lease.refreshLastSeen = true
			lease.ownsHeartbeatKey, lease.heardAtSequence = false, 0
			lease.renewalCutoff = nil
			lease.earlierRenewalCutoffs = nil
			lease.pendingExpiry = nil
			lease.awaitsNewerHeartbeat = false
			l.checkSoon(lease)
		}
	}
}

// watchLost suspends all expiries. Without a watch, a missing heartbeat says
// nothing about its sender.
func (l *leaseTracker) watchLost() {
	l.watchesHeartbeats = false
	l.expiries = nil
}

// heartbeatReceived handles a new heartbeat of a candidate.
func (l *leaseTracker) heartbeatReceived(h Heartbeat, at time.Duration) {
	key := candidateKey{h.Group, h.Candidate}
	previous := l.heartbeats[key].Heartbeat
	if h.Revision <= previous.Revision {
		return
	}
	l.heartbeats[key] = receivedHeartbeat{h, at}

	for _, lease := range l.leases[key] {
		if lease.holder.Incarnation == h.Incarnation {
			if h.Until == 0 && lease.ownsHeartbeatKey && previous.Incarnation != h.Incarnation {
				l.keyRegained(lease)
			}
			l.handleHolderHeartbeat(lease, h, at)
			if h.Until == 0 && previous.Revision != 0 {
				l.noteNewHeartbeat(lease)
			}
		} else {
			l.handleOtherIncarnationHeartbeat(lease, h, previous, at)
		}
		lease.awaitsNewerHeartbeat = false
	}
}

// handleHolderHeartbeat handles a heartbeat of the incarnation that holds the
// lease.
func (l *leaseTracker) handleHolderHeartbeat(lease *candidateLease, h Heartbeat, at time.Duration) {
	if lease.awaitsNewerHeartbeat || !lease.ownsHeartbeatKey || lease.duration != h.Lease {
		// Check the lease again: a refused tombstone can be retried at this
		// revision, or the lease's duration may have changed.
		l.checkSoon(lease)
	}

	lease.ownsHeartbeatKey, lease.hasSentHeartbeat = true, true
	lease.duration = h.Lease
	if h.Until == 0 {
		l.leaseRenewed(lease, at)
	} else {
		l.blockRenewals(lease, renewalCutoff{upToEpoch: h.Until, lastRenewal: at})
	}
}

// handleOtherIncarnationHeartbeat handles a heartbeat from another incarnation
// of the same candidate. If it has taken the key from the holder, it acts like
// a tombstone: the holder's next renewal fails.
func (l *leaseTracker) handleOtherIncarnationHeartbeat(
	lease *candidateLease, h, previous Heartbeat, at time.Duration,
) {
	if lease.awaitsNewerHeartbeat {
		l.checkSoon(lease) // a tombstone may be possible now
	}
	if !lease.ownsHeartbeatKey {
		return
	}

	// The watch may have skipped a renewal, so assume that the holder renewed
	// just now, unless h directly replaces the last revision that was seen.
	lastRenewal := at
	followsDirectly := h.Replaces != 0 && h.Replaces == previous.Revision
	if followsDirectly && !lease.refreshRenewedAt {
		lastRenewal = lease.renewedAt
	}
	l.blockRenewals(lease, renewalCutoff{upToEpoch: l.view.Sequence(), lastRenewal: lastRenewal})
}

// leaseRenewed handles a renewal. The lease needs a check only if it had
// expired or the candidate was silent.
func (l *leaseTracker) leaseRenewed(lease *candidateLease, at time.Duration) {
	l.noteHeard(lease)
	lease.renewedAt = at
	lease.lastSeen = at
	lease.refreshRenewedAt = false
	lease.refreshLastSeen = false
	lease.expired = false

	_, lapsed := l.liveness.Lapsed[lease.holder]
	_, stale := l.liveness.Stale[lease.holder]
	if lapsed || stale {
		l.checkSoon(lease)
	}
}

// blockRenewals records that a holder can't renew its lease any more. If an
// earlier cutoff already ends the newest term, it stays, but may get an earlier
// time.
func (l *leaseTracker) blockRenewals(lease *candidateLease, c renewalCutoff) {
	switch {
	case lease.renewalCutoff != nil && lease.renewalCutoff.upToEpoch == c.upToEpoch:
		lease.renewalCutoff.lastRenewal = min(lease.renewalCutoff.lastRenewal, c.lastRenewal)
	case lease.renewalCutoff == nil, !lease.isRenewalBlocked(l.newestEpoch(lease)):
		lease.setRenewalCutoff(c)
	}
	l.checkSoon(lease)
}

// setRenewalCutoff sets the cutoff for the newest term. Older terms keep
// theirs.
func (lease *candidateLease) setRenewalCutoff(c renewalCutoff) {
	if lease.renewalCutoff != nil {
		lease.earlierRenewalCutoffs = append(lease.earlierRenewalCutoffs, *lease.renewalCutoff)
	}
	lease.renewalCutoff = &c
}

// handleTombstoneResult handles the result of a request to write a tombstone.
func (l *leaseTracker) handleTombstoneResult(e Expiry, written bool) {
	key := candidateKey{e.Holder.Group, e.Holder.Candidate}
	for _, lease := range l.leases[key] {
		if lease.pendingExpiry == nil || *lease.pendingExpiry != e {
			continue
		}
		lease.pendingExpiry = nil
		if written {
			// The tombstone has replaced the last renewal.
			l.blockRenewals(lease, renewalCutoff{upToEpoch: e.Until, lastRenewal: lease.renewedAt})
			continue
		}

		// The key has a newer revision. Until the watch delivers it, another
		// tombstone would be refused too.
		lease.awaitsNewerHeartbeat = l.heartbeats[key].Revision == e.Revision
		l.checkSoon(lease)
	}
}

// isRenewalBlocked reports whether the lease was ended for the term with this
// epoch.
func (lease *candidateLease) isRenewalBlocked(epoch uint64) bool {
	return lease.renewalCutoff != nil && lease.renewalCutoff.upToEpoch >= epoch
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

	l.updatedAt = at
	toCheck := l.leasesToCheck
	l.leasesToCheck = nil
	for _, lease := range toCheck {
		if lease.refreshRenewedAt {
			lease.renewedAt = at
		}
		if lease.refreshLastSeen {
			lease.lastSeen = at
		}
		lease.refreshRenewedAt = false
		lease.refreshLastSeen = false
		lease.queuedForCheck = false
		l.check(lease, now, at)
	}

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
	lease.nextCheckAt = noDeadline
	if g := l.view.Group(lease.holder.Group); g != nil && l.mustTrack(g, lease) {
		l.checkExpiry(g, lease, now, at)
		l.endUnrenewableTerms(g, lease, now, at)
		l.checkSilence(g, lease, now, at)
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
		l.newestEpoch(lease) != 0 || repeatsGrant(g, lease.holder)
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

// checkExpiry updates the entry in Liveness.Lapsed. If the lease has expired,
// or the holder has not released a term in time, it requests a tombstone. Such
// a holder may lead until its lease expires, but is not elected before its next
// renewal.
func (l *leaseTracker) checkExpiry(
	g *view.Group, lease *candidateLease, now time.Time, at time.Duration,
) {
	if g.Policy.Election != policy.Managed {
		return
	}

	end := lease.renewedAt + l.duration(g, lease)
	lease.expired = end <= at
	if !lease.expired {
		lease.scheduleCheckBy(end)
	}
	overdue := !lease.expired && l.isReleaseOverdue(g, lease, now, at)

	// Find the end of the lease by the log's clock. It may lie in the future.
	lapsesAt := now
	switch {
	case lease.expired:
	case overdue:
		lapsesAt = now.Add(end - at)
		delete(l.liveness.Lapsed, lease.holder) // a renewal may have changed the time
	case lease.renewalCutoff != nil:
		lapsesAt = now.Add(lease.renewalCutoff.lastRenewal + l.duration(g, lease) - at)
	}
	lapsed := lease.expired || overdue || l.hasLostHeartbeatKey(lease)
	l.setLivenessTime(l.liveness.Lapsed, lease, lapsed, lapsesAt)

	if lease.expired || overdue {
		l.requestExpiry(g, lease)
	}
}

// duration returns the time that a holder may lead after a renewal. Normally
// the policy sets it. If the holder has renewed under an older policy, its
// lease may be longer. If no renewal was seen, the result is the longest lease
// that may be in use.
func (l *leaseTracker) duration(g *view.Group, lease *candidateLease) time.Duration {
	current := time.Duration(g.Policy.Lease.Duration)
	if !lease.ownsHeartbeatKey {
		return max(current, time.Duration(g.LongestLease))
	}
	return max(current, lease.duration)
}

// hasLostHeartbeatKey reports whether the key of an incarnation has a
// tombstone, or the heartbeat of another incarnation.
func (l *leaseTracker) hasLostHeartbeatKey(lease *candidateLease) bool {
	h := l.heartbeats[candidateKey{lease.holder.Group, lease.holder.Candidate}]
	if h.Incarnation == lease.holder.Incarnation {
		return h.Until != 0
	}
	return lease.ownsHeartbeatKey
}

// isReleaseOverdue reports whether a holder was told to yield and has not
// released its term within the policy's lease.releaseWithin.
//
// After a transfer that is not forced, a healthy holder keeps its lease,
// because it may lead other components.
func (l *leaseTracker) isReleaseOverdue(
	g *view.Group, lease *candidateLease, now time.Time, at time.Duration,
) bool {
	for _, c := range g.LedBy(lease.holder.Candidate) {
		t := c.Term
		if !g.MustYield(t) || t.Incarnation != lease.holder.Incarnation || lease.isRenewalBlocked(t.Epoch) {
			continue
		}
		left := t.Yield.Since.Add(g.ReleaseWithin(t)).Sub(now)
		if left <= 0 {
			return true
		}
		lease.scheduleCheckBy(at + left)
	}
	return false
}

// requestExpiry requests a tombstone for an incarnation that holds a term.
func (l *leaseTracker) requestExpiry(g *view.Group, lease *candidateLease) {
	epoch := l.newestEpoch(lease)
	if epoch == 0 || lease.isRenewalBlocked(epoch) {
		return // there is no term left to end
	}
	if lease.pendingExpiry != nil || lease.awaitsNewerHeartbeat {
		return // the previous attempt is not resolved yet
	}

	h := l.heartbeats[candidateKey{lease.holder.Group, lease.holder.Candidate}]
	if h.Revision != 0 && isFromNewerIncarnation(g, lease, h.Heartbeat) {
		// A newer incarnation has the key already. A tombstone would
		// end its lease instead.
		lastRenewal := lease.renewedAt
		if lease.renewalCutoff != nil {
			lastRenewal = max(lastRenewal, lease.renewalCutoff.lastRenewal)
		}
		lease.setRenewalCutoff(renewalCutoff{upToEpoch: l.view.Sequence(), lastRenewal: lastRenewal})
		return
	}
	if !lease.expired && h.Incarnation != lease.holder.Incarnation {
		// The bucket may have been lost and created again. Then the
		// tombstone could get the same revision as the holder's last
		// renewal in the old bucket, and the holder's next renewal
		// would overwrite it.
		return
	}

	lease.pendingExpiry = &Expiry{
		Holder:   lease.holder,
		Revision: h.Revision,
		Until:    l.view.Sequence(),
		Lease:    l.duration(g, lease),
	}
	l.expiries = append(l.expiries, *lease.pendingExpiry)
}

// isFromNewerIncarnation reports whether a heartbeat is from a newer
// incarnation of the same candidate. This is certain if it has taken the key
// from this incarnation, or has joined after it. Otherwise it may be an older
// one.
func isFromNewerIncarnation(g *view.Group, lease *candidateLease, h Heartbeat) bool {
	candidate := g.Candidates[lease.holder.Candidate]
	joinedLater := candidate != nil && candidate.Incarnation == h.Incarnation
	return h.Incarnation != lease.holder.Incarnation && (lease.ownsHeartbeatKey || joinedLater)
}

// endUnrenewableTerms ends the terms of an incarnation if its lease was ended,
// and its last renewal has expired.
func (l *leaseTracker) endUnrenewableTerms(
	g *view.Group, lease *candidateLease, now time.Time, at time.Duration,
) {
	lease.earlierRenewalCutoffs = slices.DeleteFunc(lease.earlierRenewalCutoffs, func(c renewalCutoff) bool {
		return l.endTerms(g, lease, c, now, at)
	})
	if lease.renewalCutoff != nil {
		l.endTerms(g, lease, *lease.renewalCutoff, now, at)
	}
}

// endTerms ends the terms held under a lease that can't be renewed any more,
// once its last renewal has expired. It reports whether they have ended.
func (l *leaseTracker) endTerms(
	g *view.Group, lease *candidateLease, c renewalCutoff, now time.Time, at time.Duration,
) bool {
	if l.liveness.Ended[lease.holder].Sequence >= c.upToEpoch {
		return true
	}
	if end := c.lastRenewal + l.duration(g, lease); end > at {
		lease.scheduleCheckBy(end)
		return false
	}

	l.liveness.Ended[lease.holder] = view.Ending{
		Since:    now,
		Renewed:  now.Add(c.lastRenewal - at).UTC(),
		Sequence: c.upToEpoch,
	}
	l.view.Requeue(lease.holder.Group, lease.holder.Candidate)
	return true
}

// checkSilence updates the entry in Liveness.Stale. A candidate is silent after
// the policy's health.staleAfter without a sign of life.
func (l *leaseTracker) checkSilence(
	g *view.Group, lease *candidateLease, now time.Time, at time.Duration,
) {
	end := lease.lastSeen + time.Duration(g.Policy.Health.StaleAfter)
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
