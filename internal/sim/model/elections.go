package model

import (
	"cmp"
	"slices"
	"time"

	"github.com/leadership-journal/journald/policy"
)

// Tick advances the model's clock, and ends the leases that have run out.
//
// In a managed group, a leader holds a lease that each heartbeat renews. The
// lease ends when a heartbeat is overdue, or when the leader ignores an order
// to step down. The model sees only the latest heartbeat, so call Tick every
// second: after a longer step, a newer heartbeat could hide an expiry.
func (m *Model) Tick(now time.Time) {
	m.now = now
	for p, end := range m.endedLeases {
		end.wasDropped = end.wasDropped || !m.hasLease(p)
		m.endedLeases[p] = end
	}
	for _, c := range m.components {
		if t := c.term; t != nil && !t.released && m.isManaged() {
			m.endLeaseIfDue(t)
		}
		m.updateLeaderless(c)
	}
}

// endLeaseIfDue bars the holder of a term from renewing its lease, if the lease
// has run out or the holder has to be stopped.
func (m *Model) endLeaseIfDue(t *term) {
	if !m.leaseEnd(t).IsZero() {
		return // it has ended already
	}
	expiry := m.leaseUntil(t.Process)
	if !expiry.After(m.now) || m.isReleaseOverdue(t) {
		m.endedLeases[t.Process] = leaseEnd{
			expiresAt:         expiry,
			renewalBlockedAt:  m.now,
			heartbeatRevision: m.Revision(t.Process),
			upToEpoch:         m.sequence,
		}
	}
}

// lastHeartbeatAt returns the last heartbeat, as the acting instance knows it.
func (m *Model) lastHeartbeatAt(p Process) time.Time {
	return latestTime(m.Renewed(p), m.takeoverAt)
}

// leaseUntil returns the end of a lease if it is not renewed.
func (m *Model) leaseUntil(p Process) time.Time {
	return latestTime(m.lastHeartbeatAt(p), m.lastContact[p]).Add(time.Duration(m.policy.Lease.Duration))
}

func latestTime(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

// leaseEnd returns the end of a term's lease if it can't be renewed any more.
func (m *Model) leaseEnd(t *term) time.Time {
	if end, ok := m.endedLeases[t.Process]; ok && t.epoch <= end.upToEpoch {
		return end.expiresAt
	}
	return time.Time{}
}

// hasLeaseExpired reports whether the lease of an open term has expired.
func (m *Model) hasLeaseExpired(t *term) bool {
	end := m.leaseEnd(t)
	return m.isManaged() && !end.IsZero() && !m.now.Before(end)
}

// isReleaseOverdue reports whether a leader loses its lease for not stepping
// down in time (rule ReleaseTimeout). After an unforced transfer, only a
// failing leader does.
func (m *Model) isReleaseOverdue(t *term) bool {
	y := t.yield
	if y == nil || t.released || !m.hasElapsed(y.at, m.releaseWithin(t)) {
		return false
	}
	return y.transfer == nil || y.transfer.force || m.isFailing(m.candidate(t.Candidate))
}

func (m *Model) releaseWithin(t *term) policy.Duration {
	return max(m.policy.Lease.ReleaseWithin, m.candidate(t.Candidate).stopWithin)
}

// isAlive reports whether a candidate's heartbeat is not overdue.
func (m *Model) isAlive(k *candidate) bool {
	if m.isLongAbsent(k) {
		return false
	}
	if !m.isManaged() {
		return m.Renewed(k.process()).IsZero() || !m.isUnheard(k)
	}
	p := k.process()
	if !m.now.Before(m.leaseUntil(p)) {
		return false
	}

	end, ended := m.endedLeases[p]
	if ended && m.now.Before(end.expiresAt) {
		// journald has replaced the heartbeat by a tombstone, but the lease has
		// not run out yet. The process must read the tombstone to write over
		// it, so a newer heartbeat shows that it is alive and knows that its
		// terms have ended.
		return m.Revision(p) > end.heartbeatRevision
	}
	// After an expiry, the candidate must have joined or reported again.
	return k.lastReportSequence > k.leaseExpirySequence && (!ended || k.lastReportSequence > end.upToEpoch)
}

// hasHolderStopped reports whether the holder of an open term leads no more.
func (m *Model) hasHolderStopped(t *term) bool {
	return t.released || m.hasLeaseExpired(t)
}

func (m *Model) hasCandidate(c *component) bool {
	for _, k := range m.candidates {
		if k.joinedFor(c.name) {
			return true
		}
	}
	return false
}

// elect returns the next leader, or nil if no candidate is eligible. If the
// election replaces a term, old is that term and reason tells why it ends.
func (m *Model) elect(c *component, old *term, reason string) *candidate {
	afterTimeout := reason == "confirm-timeout"

	// A yield still counts if its holder has ended the term with a revoke.
	ordered := old
	if old == nil {
		ordered = c.lastEndedTerm
	}

	var eligible []*candidate
	for _, k := range m.candidates {
		forced := c.forcedSuccessor() == k.name
		if !k.joinedFor(c.name) || (k.excluded && !forced) || !m.isAlive(k) || m.isStopping(c, k) {
			continue
		}
		// Each candidate gets only one chance to confirm a term.
		if afterTimeout && (isHolder(k, old) || c.failedToConfirm[k.process()]) {
			continue
		}

		// A designated successor wins regardless of the ranking.
		namedByYield := ordered != nil && ordered.yield != nil && ordered.yield.to == k.name && (old != nil || ordered.Candidate != k.name)
		if forced || (namedByYield && m.isFit(c, k, ordered.yield.transfer != nil)) {
			return k
		}
		if afterTimeout && (k.health == "fail" || k.lastHealthRunFailed()) {
			continue
		}
		eligible = append(eligible, k)
	}
	return m.best(c, eligible, old, afterTimeout)
}

// best ranks the eligible candidates.
func (m *Model) best(c *component, eligible []*candidate, old *term, afterTimeout bool) *candidate {
	if k := m.fallback(c); k != nil && !slices.ContainsFunc(eligible, func(k *candidate) bool { return m.strikeSortKey(k) == 0 }) {
		if hadItsChance := isHolder(k, old) || c.failedToConfirm[k.process()]; !afterTimeout || !hadItsChance {
			return k
		}
	}
	if len(eligible) == 0 {
		return nil
	}

	// The criteria for ranking the candidates are in order of importance, and
	// the lower value wins.
	return slices.MinFunc(eligible, func(a, b *candidate) int {
		return cmp.Or(
			cmp.Compare(m.strikeSortKey(a), m.strikeSortKey(b)),
			cmp.Compare(boolToInt(m.resumes(c, b, a)), boolToInt(m.resumes(c, a, b))),
			cmp.Compare(formerHolderPenalty(a, old), formerHolderPenalty(b, old)),
			cmp.Compare(m.doubtSortKey(c, a), m.doubtSortKey(c, b)),
			cmp.Compare(healthSortKey(a), healthSortKey(b)),
			cmp.Compare(boolToInt(isHolder(a, old)), boolToInt(isHolder(b, old))),
			cmp.Compare(boolToInt(m.isHeldDown(a)), boolToInt(m.isHeldDown(b))),
			m.byPriority(a, b))
	})
}

func (m *Model) isUnheard(k *candidate) bool {
	heard := latestTime(m.lastHeartbeatAt(k.process()), m.lastReport[k.process()])
	return m.now.Sub(heard) > 3*time.Duration(m.policy.Lease.RenewEvery)
}

// doubtSortKey models rule Doubt.
func (m *Model) doubtSortKey(c *component, k *candidate) int {
	if m.isUnheard(k) {
		return 2
	}
	returned := 0
	for _, t := range c.sessions {
		returned += boolToInt(t != c.term && isHolder(k, t) && t.epoch > max(k.joinSequence, c.lastLeader().epoch))
	}
	return boolToInt(returned >= 2)
}

// lastLeader returns the newest confirmed term, or an empty one.
func (c *component) lastLeader() *term {
	last := &term{}
	for _, t := range c.sessions {
		if t.confirmed && t.epoch > last.epoch {
			last = t
		}
	}
	return last
}

// resumes models rule Resume.
func (m *Model) resumes(c *component, holder, standby *candidate) bool {
	t, own, other := c.term, m.doubtSortKey(c, holder), m.doubtSortKey(c, standby)
	hasLapsed := (c.loss.isLost || c.loss.isNoted) && !c.loss.isFailure && !c.loss.isOrderly && !c.loss.isUnmeasured
	if t != nil && t.workingSince.IsZero() {
		hasLapsed = !c.hasFailed(t)
	}
	switch {
	case formerHolderPenalty(holder, t) == 0 || !t.released || !hasLapsed:
		return false
	case own < other, own == 1:
		return own < other
	case (healthSortKey(holder) == 2) != (healthSortKey(standby) == 2):
		return healthSortKey(standby) == 2
	}
	last := c.lastLeader()
	return !m.hasElapsed(m.takeoverAt, m.policy.Lease.Duration) && isHolder(holder, last) && last.beganAt.Before(m.takeoverAt)
}

// healthSortKey ranks passing candidates first, and failing ones last.
func healthSortKey(k *candidate) int {
	switch {
	case k.health == "fail" || k.lastHealthRunFailed():
		return 2
	case k.health == "":
		return 1
	}
	return 0
}

// isHolder reports whether a candidate held the term.
func isHolder(k *candidate, t *term) bool { return t != nil && t.Candidate == k.name }

// formerHolderPenalty is a sort key for elections, in which lower values win.
// It is 1 for the holder of the old term, unless that has yielded or was
// restarted, and 0 for all other candidates.
func formerHolderPenalty(k *candidate, old *term) int {
	return boolToInt(isHolder(k, old) && old.yield == nil && old.Incarnation == k.incarnation)
}

func boolToInt(b bool) int {
	if b {
		return 1
	}
	return 0
}
