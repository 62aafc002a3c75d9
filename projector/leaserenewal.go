package projector

import (
	"time"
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

// resumeAfter starts the leases again that a stall of this instance may have kept from being renewed.
// Like a takeover, it can't tell a dead holder from one that has found no journald.
func (l *leaseTracker) resumeAfter(stall time.Duration) {
	for key, leases := range l.leases {
		g := l.view.Group(key.group)
		for _, lease := range leases {
			if g != nil && !lease.expired && stall >= l.duration(g, lease)/2 {
				lease.refreshRenewedAt = true
				l.checkSoon(lease)
			}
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

// isRenewalBlocked reports whether the lease was ended for the term with this
// epoch.
func (lease *candidateLease) isRenewalBlocked(epoch uint64) bool {
	return lease.renewalCutoff != nil && lease.renewalCutoff.upToEpoch >= epoch
}
