package model

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// Due returns every decision that the rules in docs/internals/rules.md call for at
// the current time, as text such as "web: grant a" or "resume".
//
// journald makes one decision at a time, and the model doesn't predict their
// order. A test checks that each decision of journald is in this list, and that
// none stays in it for long.
func (m *Model) Due() (all []string) {
	for _, name := range slices.Sorted(maps.Keys(m.components)) {
		if name == "" {
			continue // a placeholder for events about the whole group
		}
		c := m.components[name]
		due := slices.Concat(m.termDecisions(c), m.alertDecisions(c), m.scheduleDecisions(c))
		for _, d := range due {
			all = append(all, name+": "+d)
		}
	}
	return slices.Concat(all, m.groupDecisions(), m.delistDecisions())
}

// groupDecisions returns the decisions about expired orders and silent
// candidates.
func (m *Model) groupDecisions() (due []string) {
	if m.paused && !m.pausedUntil.IsZero() && !m.now.Before(m.pausedUntil) {
		due = append(due, "resume")
	}
	for _, name := range slices.Sorted(maps.Keys(m.candidates)) {
		k := m.candidates[name]
		if k.excluded && !k.excludedUntil.IsZero() && !m.now.Before(k.excludedUntil) {
			due = append(due, "include "+name)
		}
		if k.silentSince.IsZero() && m.isSilent(k) {
			due = append(due, "stale "+name)
		}
	}
	want := map[string]bool{"ObserversSilent": m.needsAllSilentAlert(), "CandidateFailing": m.needsCandidateFailingAlert()}
	return append(due, alertChanges(m.alerts, want)...)
}

// termDecisions returns the grants, yields and revokes that are due.
func (m *Model) termDecisions(c *component) (due []string) {
	t := c.term
	if t != nil && t.isOvertaken && !m.isManaged() {
		due = append(due, "revoke "+t.session)
	}
	if m.paused {
		return due
	}
	if t == nil {
		return m.grantDecisions(c)
	}

	if m.hasYieldExpired(c) {
		due = append(due, "reject")
	}
	if to, ok := m.yieldDue(c); ok {
		due = append(due, fmt.Sprintf("yield %s to %s", t.session, to))
	} else if k := m.moveDue(c); k != nil {
		due = append(due, fmt.Sprintf("yield %s to %s", t.session, k.name))
	}
	if !m.isManaged() {
		return due
	}

	// A term is revoked only if it has a successor, or no candidate is left.
	reason := m.revokeReason(c)
	isAbandoned := !m.hasCandidate(c) && reason != "confirm-timeout"
	if reason != "" && (isAbandoned || m.elect(c, t, reason) != nil) {
		due = append(due, "revoke "+t.session)
	}
	return due
}

// grantDecisions returns the grant that is due for a vacant component, if any.
func (m *Model) grantDecisions(c *component) []string {
	if !m.isManaged() {
		return nil
	}

	k := m.elect(c, nil, "")
	if c.lastEndedTerm != nil && c.lastEndedTerm.revokeSequence == m.sequence {
		// The last record was journald's revoke. The grant is in the same
		// batch, so its candidate was chosen before that revoke was applied.
		k = c.lastEndedTerm.successor
	}
	if k == nil {
		return nil
	}
	return []string{"grant " + k.name}
}

// revokeReason returns the reason to end the open term, or "" if there is none.
func (m *Model) revokeReason(c *component) string {
	t := c.term
	isFirstInGap := c.lastEndedTerm == nil || c.lastEndedTerm.confirmed
	hasTransfer := m.pendingTransfer(c) != nil || (t.yield != nil && t.yield.transfer != nil)
	switch {
	case m.isInLockDelay(t):
		return ""
	case m.hasLeaseExpired(t):
		return "expired"
	case m.hasHolderStopped(t):
		return "released"
	case !t.confirmed && t.isDisowned && isFirstInGap && m.hasElapsed(t.beganAt, m.policy.Lease.Duration):
		return "lost"
	case !t.confirmed && !hasTransfer && m.hasElapsed(t.beganAt, m.policy.ConfirmWithin):
		return "confirm-timeout"
	}
	return ""
}

// yieldDue reports whether the leader must be told to step down, and names the
// successor. An operator's order (rule Transfer) takes precedence over the
// leader's health (rule HealthYield and rule UnfitGrant), and over rule ExcludedGrant.
func (m *Model) yieldDue(c *component) (to string, due bool) {
	t := c.term
	if order := m.pendingTransfer(c); order != nil {
		if successors := m.answering(m.aliveCandidates(m.successors(c, order)), order); len(successors) > 0 {
			return successors[0].name, true
		}
		if order.force && (!m.isManaged() || m.isAlive(m.candidate(order.to))) {
			return order.to, true
		}
	}
	if t.yield != nil {
		return "", false
	}

	holder := m.candidate(t.Candidate)
	rateLimited := m.isRateLimited(c)
	hasFailedLast := t.yieldBlocked && !holder.silentSince.IsZero() && holder.lastHealthRunFailed()
	mustYield := (t.grantedWhileUnfit && !m.paused && !m.reachesMaxYields(c.futileYields)) ||
		((m.isFailing(holder) || hasFailedLast) && !rateLimited)
	if healthier := m.healthierSuccessors(c); mustYield && !t.forcedByOperator && len(healthier) > 0 {
		return healthier[0].name, true
	}
	successors := m.aliveCandidates(m.successors(c, nil))
	isUnwanted := t.grantedWhileExcluded && holder.excluded && !rateLimited && !m.paused
	if m.anyOpenTerm(func(o *term) bool { return o.Candidate == t.Candidate && o.grantedAsLastResort }) {
		successors = slices.DeleteFunc(successors, func(k *candidate) bool { return k.lastJoinSequence < t.epoch })
	}
	if len(successors) > 0 && isUnwanted {
		return successors[0].name, true
	}
	return "", false
}

func (m *Model) isRateLimited(c *component) bool {
	return m.reachesMaxYields(c.futileYields) || (!c.term.wasFailing && m.reachesMaxYields(c.yieldTimes))
}

func (m *Model) reachesMaxYields(times []time.Time) bool {
	return m.countInHealthWindow(times) >= m.policy.Health.MaxYields
}

func (m *Model) healthierSuccessors(c *component) []*candidate {
	holder := m.candidate(c.term.Candidate)
	return slices.DeleteFunc(m.aliveCandidates(m.successors(c, nil)), func(k *candidate) bool { return m.mayShareFault(k, holder) })
}

// aliveCandidates returns the candidates that have not missed their heartbeat.
func (m *Model) aliveCandidates(all []*candidate) []*candidate {
	return slices.DeleteFunc(all, func(k *candidate) bool { return !m.isAlive(k) })
}

// alertDecisions works out which alerts should be active, and returns the
// decisions that make it so. It adds the decision to keep an unhealthy leader.
func (m *Model) alertDecisions(c *component) (due []string) {
	isRecent := func(t *term) bool { return !m.hasTimedOut(t.endedAt, m.policy.Health.Window) }
	want := map[string]bool{
		"OrderDropped":     m.needsOrderDroppedAlert(c),
		"LeaderFlapping":   m.countInHealthWindow(c.termStarts) > m.policy.Flapping,
		"OverlappingTerms": slices.ContainsFunc(c.overlappingTerms, isRecent),

		// These alerts require an open term, and must be cleared if there is
		// none.
		"GrantedUnconfirmed": false,
		"YieldIgnored":       false,
	}
	m.wantPages(c, want)
	if c.hasEnded {
		want["OrderDropped"], want["LeaderFlapping"], want["OverlappingTerms"] = false, false, false
	}
	t := c.term
	if t == nil {
		return alertChanges(c.alerts, want)
	}

	holder := m.candidate(t.Candidate)
	_, canYield := m.yieldDue(c)
	awaitsRun := len(m.aliveCandidates(m.successors(c, nil))) > 0 && len(m.healthierSuccessors(c)) == 0
	canYield = canYield || awaitsRun
	shouldYield := m.isFailing(holder) && t.yield == nil && !t.forcedByOperator
	if shouldYield && !canYield && !t.yieldBlocked {
		due = append(due, "hold "+t.session)
	}

	want["YieldIgnored"] = m.needsYieldIgnoredAlert(c)
	want["GrantedUnconfirmed"] = !t.confirmed && !c.hasEnded && m.hasTimedOut(t.beganAt, m.policy.ConfirmWithin)
	return append(due, alertChanges(c.alerts, want)...)
}

// needsYieldIgnoredAlert reports whether the holder of the open term still
// leads long after it was told to step down.
func (m *Model) needsYieldIgnoredAlert(c *component) bool {
	t := c.term
	if t.yield == nil || t.released || c.hasEnded || m.isYieldWithdrawable(c) {
		return false
	}

	grace := m.policy.ConfirmWithin
	if m.isManaged() {
		grace = m.policy.Lease.Duration
	}
	// If the lease expires at this very moment, journald may still raise
	// YieldIgnored before it notices the expiry.
	expired := m.hasLeaseExpired(t) && (c.alerts["YieldIgnored"] != 0 || m.leaseEnd(t).Before(m.now))
	return !expired && m.hasTimedOut(t.yield.at, m.releaseWithin(t)+grace)
}

// alertChanges returns the decisions that turn the active alerts into the wanted
// ones. It ignores alerts that are not keys of want.
func alertChanges(active map[string]uint64, want map[string]bool) (due []string) {
	for _, name := range slices.Sorted(maps.Keys(want)) {
		switch {
		case want[name] && active[name] == 0:
			due = append(due, "alert "+name)
		case !want[name] && active[name] != 0:
			due = append(due, "clear "+name)
		}
	}
	return due
}
