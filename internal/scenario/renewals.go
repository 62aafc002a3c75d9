package scenario

import "time"

// skipRenewals fast-forwards the simulated clock through a quiet period, and
// reports whether the clock has moved. It never moves past end.
//
// Leases and locks are renewed every few seconds, so simulating each renewal
// would make a scenario that spans days slow. Once the world has settled, only
// the last renewal before the next deadline matters:
//
//	now                                     deadline
//	 |----x-------x-------x-------R--------|
//	      skipped renewals        carried out
func (w *world) skipRenewals(end time.Time) bool {
	// Stop just short of the deadline, which the caller handles as usual.
	until := w.nextDeadline(end).Add(-time.Nanosecond)
	if w.scenario.Lapses || !w.hasSettled() || !until.After(w.now) { // a lapse is dated by each renewal
		return false
	}

	for _, a := range w.heartbeats.agents {
		w.skipHeartbeats(a, until)
	}
	for _, o := range w.objects {
		if last := lastBefore(o.lock.nextChange, lockRenewPeriod, until); !last.IsZero() {
			o.lock.renewedAt = last
			o.lock.nextChange = last.Add(lockRenewPeriod)
		}
	}
	w.now = until
	return true
}

// hasSettled reports whether it is safe to skip renewals: every timeout that
// the last change could have started has run out.
func (w *world) hasSettled() bool {
	policy := w.scenario.policy
	var longestLease time.Duration
	if g := w.view.Group(group); g != nil {
		policy = g.Policy
		longestLease = time.Duration(g.LongestLease)
	}
	longestLease = max(longestLease, time.Duration(policy.Lease.Duration))

	staleAfter := time.Duration(policy.Health.StaleAfter)
	if time.Duration(policy.Lease.RenewEvery) >= staleAfter {
		// Heartbeats are so rare that a candidate counts as silent between two
		// of them. Each can then change a decision, so none may be skipped.
		return false
	}

	// Assume that the timeouts run one after another. The lease counts twice:
	// after ending a lease, the projector may still wait out its last renewal.
	releaseWithin := time.Duration(policy.Lease.ReleaseWithin)
	if g := w.view.Group(group); g != nil {
		for _, k := range g.Candidates {
			releaseWithin = max(releaseWithin, time.Duration(k.StopWithin))
		}
	}
	settleTime := 2*longestLease + releaseWithin + staleAfter + lockDuration
	return w.now.Sub(w.changedAt) > settleTime
}

// nextDeadline returns when something other than a renewal is due next, or end
// if that is earlier.
func (w *world) nextDeadline(end time.Time) time.Time {
	earliest := end
	consider := func(t time.Time) {
		if !t.IsZero() && t.Before(earliest) {
			earliest = t
		}
	}

	for _, i := range w.instances {
		if i.dead || i.frozen {
			continue
		}
		consider(i.Timeout)
		for _, p := range i.pushes {
			consider(p.timeout)
		}
	}

	// The lock of a silent holder is heading for its expiry, not a renewal.
	for _, o := range w.objects {
		if w.silentHolders[o.lock.holder] {
			consider(o.lock.nextChange)
		}
	}
	return earliest
}

// skipHeartbeats carries out only the last renewal that a candidate's agent
// would make up to until. It sets the clock to the time of that renewal, so the
// caller must set the clock afterward.
func (w *world) skipHeartbeats(a *agent, until time.Time) {
	last := lastBefore(a.nextRenewal, time.Duration(w.lease().RenewEvery), until)
	if a.silent || a.stopped || last.IsZero() {
		return
	}

	// The skipped renewals would have kept the lease valid. Extend it, or the
	// agent would find it expired and give up its terms.
	w.now = last
	w.heartbeats.leases[a.process] = last.Add(time.Nanosecond)
	w.renewHeartbeat(a)

	for _, i := range w.instances {
		if !i.dead && !i.frozen && a.candidate != w.heartbeats.Hidden {
			i.ReceiveHeartbeat(a.candidate, w.monotonic())
		}
	}
}

// lastBefore returns the last of the times first, first+period, and so on that
// is not after limit. It returns zero if there is none, or if first is zero.
func lastBefore(first time.Time, period time.Duration, limit time.Time) time.Time {
	if first.IsZero() || first.After(limit) {
		return time.Time{}
	}
	return limit.Add(-(limit.Sub(first) % period))
}
