package projector

// restartLease gives the sender of a join with Renews a full lease, also if its
// last one has ended (rule RenewingJoin). A revoke that was decided before the
// join is either stored before it or void. So a term that is open after the join
// is safe for a lease, whatever tombstones were lost.
func (l *leaseTracker) restartLease(lease *candidateLease) {
	lease.renew(justNow)
	lease.fence.cutoffs, lease.fence.requested = nil, nil
	delete(l.liveness.Ended, lease.holder)
	l.checkSoon(lease)
}

// keyRegained is called when the newest incarnation has written over another
// one's heartbeat. The watch may report that heartbeat only after the join.
func (l *leaseTracker) keyRegained(lease *candidateLease) {
	if g := l.view.Group(lease.holder.Group); g != nil && hasJoined(g, lease.holder.Candidate, lease.holder.Incarnation) {
		lease.fence.cutoffs = nil
	}
}
