package model

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// This file models the life of a term, one candidate's period as leader, as
// docs/internals/rules.md specifies it. A grant opens the term, the leader confirms
// its address and later releases its work, and a revoke ends the term. Events
// name their term by its session. The methods that apply one return its
// verdict.

// grant opens a term (rule Grant).
func (m *Model) grant(c *component, d *journal.Grant) string {
	if m.isManaged() && d.Decision == nil {
		return "invalid"
	}
	isAdmitted := m.admit(c, d)
	if d.Decision == nil && isAdmitted {
		m.lastReport[m.candidate(d.Candidate).process()] = m.now
	}
	switch {
	case c.term != nil && c.term.session == d.Session:
		return m.repeatGrant(c.term, d)
	case !isAdmitted:
		return "stale"
	}
	earlier := c.sessions[d.Session]
	isEarlier := func(t *term) bool { return t == earlier }
	c.overlappingTerms, c.unreleasedTerms = slices.DeleteFunc(c.overlappingTerms, isEarlier), slices.DeleteFunc(c.unreleasedTerms, isEarlier)

	k := m.candidate(d.Candidate)
	if c.term != nil {
		m.supersede(c, d)
	}

	t := &term{
		Process: k.process(),
		session: d.Session,
		epoch:   m.sequence,
		beganAt: m.now,
	}
	t.forcedByOperator = !k.isHealthy() && c.forcedSuccessor() == k.name
	t.grantedWhileExcluded = d.Decision == nil && k.excluded && c.forcedSuccessor() != k.name
	t.grantedAsLastResort = t.grantedWhileExcluded && m.hasTimedOut(c.leaderlessSince, m.policy.LeaderlessAfter)
	t.electedWhileFailing = d.Decision != nil && !t.forcedByOperator &&
		(k.lastHealthRunFailed() || k.health == "fail")
	if !m.anyOpenTerm(k.isHolderOf) {
		m.lastContact[t.Process] = m.now // the first term begins with a full lease
	}

	c.reopen()
	m.beginTrial(k)
	c.transfer = nil
	c.term = t
	c.sessions[d.Session] = t
	t.wasFailing = k.lastHealthRunFailed()
	t.grantedWhileUnfit = k.lastHealthRunFailed() && len(m.successors(c, nil)) > 0
	last := c.lastEndedTerm
	if m.isManaged() && last != nil && last.confirmSequence == 0 && last.Candidate == d.Candidate {
		c.termStarts = c.termStarts[:len(c.termStarts)-1]
	}
	c.termStarts = append(c.termStarts, m.now)
	if kept := c.keptConfirms[[2]string{d.Session, d.Candidate}]; kept != nil && d.Decision == nil {
		m.confirm(c, kept)
	}
	return "applied"
}

// reopen is called when somebody contends for the component.
func (c *component) reopen() {
	if c.hasEnded {
		c.termStarts = c.termStarts[max(len(c.termStarts)-1, 0):]
	}
	c.hasEnded, c.isContended = false, true
}

// forcedSuccessor returns the candidate that an operator has forced to be the
// next holder, or "".
func (c *component) forcedSuccessor() string {
	t := c.term
	if t == nil {
		t = c.lastEndedTerm
	}
	if t != nil && t.yield != nil && t.yield.transfer != nil && t.yield.transfer.force {
		return t.yield.to
	}
	return ""
}

// supersede ends the open term, whose holder may not know that it was replaced (rule Supersede).
func (m *Model) supersede(c *component, d *journal.Grant) {
	old := c.term
	wasSilent := old.silence != nil && m.isLed(c)
	if wasSilent {
		c.noteLapse(old.silentSince)
		c.loss.shownAt = m.now
		m.addFailure(c, failure{term: old})
	}
	m.endTerm(c, "superseded")
	if old.Candidate != d.Candidate {
		if d.Follows != old.session && d.Follows != journal.AnySession && !wasSilent {
			c.overlappingTerms = append(c.overlappingTerms, old)
		}
		if !old.released {
			c.unreleasedTerms = append(c.unreleasedTerms, old)
		}
	}
}

// endTerm closes the open term. A holder that was told to yield, or that failed
// to confirm, has to wait before it may lead again.
func (m *Model) endTerm(c *component, reason string) {
	t := c.term
	m.noteEnd(c, reason)
	t.endedAt = m.now
	t.endReason = reason
	c.term = nil
	c.lastEndedTerm = t

	k := m.candidate(t.Candidate)
	if k.excluded && t.yield != nil && t.yield.transfer != nil {
		c.drainedTerm = t
	}
	if k.incarnation != t.Incarnation {
		return // the process that held the term is gone
	}
	if t.yield != nil && !t.yield.balances {
		k.heldDown = &holdDown{
			since:                 m.now,
			endsWithoutHealthPass: t.yield.transfer != nil,
			passedHealthChecks:    k.isHealthy(),
		}
	}
	if reason == "confirm-timeout" {
		k.heldDown = &holdDown{since: m.now, endsWithoutHealthPass: true}
		c.failedToConfirm[t.Process] = true
	}
}

// confirm makes the leader's address the one that clients should see
// (rule Confirm).
func (m *Model) confirm(c *component, d *journal.Confirm) string {
	if !m.isManaged() {
		c.keepConfirm(d)
	}
	granted := c.sessions[d.Session]
	switch {
	case granted == nil:
		return "unknown-session"
	case granted != c.term || granted.Candidate != d.Candidate:
		return "stale"
	case d.Attempt <= granted.lastConfirmAttempt:
		return "duplicate"
	}

	granted.lastConfirmAttempt = d.Attempt
	info := &journal.LeaderInfo{
		Session:    d.Session,
		Candidate:  d.Candidate,
		Address:    d.Address,
		Properties: d.Properties,
	}
	if granted.confirmed && c.intent.Equal(info) {
		return "duplicate"
	}

	if !granted.confirmed && !granted.hasLapsed && (m.isHeld(granted) || (!m.isManaged() && granted.stoppedAt.IsZero())) {
		granted.workingSince, c.loss.isOrderly = m.now, false
	}
	if k := m.candidate(d.Candidate); !granted.confirmed && granted.yield == nil && k.health != "fail" && !k.lastHealthRunFailed() {
		c.futileYields = nil
	}
	granted.confirmed, granted.confirmSequence = true, cmp.Or(granted.confirmSequence, m.sequence)
	c.intent = info
	clear(c.failedToConfirm)
	return "applied"
}

// release records that a leader has stopped its work (rule Release). Its term
// stays open until it is revoked.
func (m *Model) release(c *component, d *journal.Release) string {
	if _, isKnown := c.reports[d.Session]; isKnown {
		c.overSessions[d.Session] = true
	}
	maps.DeleteFunc(c.keptConfirms, func(_ [2]string, k *journal.Confirm) bool { return k.Session == d.Session })
	granted := c.sessions[d.Session]
	switch {
	case granted == nil:
		return "unknown-session"
	case granted != c.term:
		c.unreleasedTerms = slices.DeleteFunc(c.unreleasedTerms, func(t *term) bool { return t == granted })
		m.noteOvertakenStop(c, granted, d.Reason)
		return "stale"
	case granted.released:
		return "duplicate"
	}
	granted.released = true
	m.noteStop(c, d.Reason)
	return "applied"
}

// revoke ends a term (rule Revoke).
func (m *Model) revoke(c *component, d *journal.Revoke) string {
	c.overSessions[d.Session] = true
	if c.term == nil || c.term.session != d.Session {
		// The revoke has either overtaken its grant, which must then be
		// refused, or it proves that an earlier term is over.
		if c.sessions[d.Session] == nil {
			c.refusedSessions[d.Session] = true
		}
		if slices.Contains([]string{"released", "yielded", "shutdown", "finished"}, d.Reason) {
			m.noteOvertakenStop(c, c.sessions[d.Session], d.Reason)
		}
		isRevoked := func(t *term) bool { return t.session == d.Session }
		c.unreleasedTerms = slices.DeleteFunc(c.unreleasedTerms, isRevoked)
		c.overlappingTerms = slices.DeleteFunc(c.overlappingTerms, isRevoked)
		return "stale"
	}

	if k := m.candidate(c.term.Candidate); d.Lease != nil && k.incarnation == c.term.Incarnation {
		k.leaseExpirySequence = d.Lease.Sequence
	}
	if d.Decision != nil {
		// journald chooses the successor while the old term is still open.
		c.term.revokeSequence = m.sequence
		c.term.successor = m.elect(c, c.term, d.Reason)
	}
	m.noteLoss(c, d)
	m.endTerm(c, d.Reason)
	if m.policy.OnRevoke == policy.Clear && c.intent != nil && c.intent.Session == d.Session {
		c.intent = nil
	}
	return "applied"
}

// withdraw removes the leader's published address (rule Withdraw).
func (m *Model) withdraw(c *component, d *journal.Withdraw) string {
	isOpen := c.term != nil && c.term.session == d.Session
	isPublished := c.intent != nil && c.intent.Session == d.Session
	if d.Session != "" && !isOpen && !isPublished {
		return "stale"
	}
	if c.intent = nil; d.Ends && !c.hasEnded {
		c.hasEnded, c.failures, c.loss = true, nil, loss{}
		if t := c.term; t != nil && t.silence != nil && m.isHeld(t) {
			t.isOvertaken = true
		}
	}
	if t := c.term; t != nil {
		delete(c.keptConfirms, [2]string{t.session, t.Candidate})
	}
	return "applied"
}

// pendingTransfer returns the order that is still to be carried out, or nil.
func (m *Model) pendingTransfer(c *component) *transfer {
	if order := c.transfer; order != nil && m.now.Before(order.expiresAt) {
		return order
	}
	return nil
}

// yield applies journald's decision that the leader must step down.
func (m *Model) yield(c *component, d *journal.Yield) {
	order := m.pendingTransfer(c)
	// A yield that doesn't cite the pending transfer is due to bad health.
	if order != nil && !slices.Contains(d.Cause, order.sequence) {
		order = nil
	}

	if d.Balances {
		order = &transfer{to: d.To}
	}

	c.term.yield = &yield{at: m.now, to: d.To, transfer: order, balances: d.Balances}
	if order == nil {
		c.futileYields = append(c.futileYields, m.now)
	}
	if order == nil && !c.term.wasFailing {
		c.yieldTimes = append(c.yieldTimes, m.now)
	}
	c.transfer = nil
	c.term.yieldBlocked = false
}

// applyTransfer accepts an operator's transfer if it can be carried out
// (rule Transfer). It can replace an earlier yield only if the leader has
// ignored that one.
func (m *Model) applyTransfer(c *component, d *journal.Transfer) string {
	order := &transfer{
		to:        d.To,
		force:     d.Force,
		sequence:  m.sequence,
		expiresAt: m.now.Add(m.transferLifetime()),
	}
	m.call(order)
	ignored := c.alerts["YieldIgnored"] != 0
	if !m.isTransferPossible(c, order) || (c.term.yield != nil && !ignored) {
		return "invalid"
	}
	c.transfer, c.dropped = order, drop{}
	return "applied"
}

// isTransferPossible reports whether a transfer can be carried out, regardless
// of heartbeats.
func (m *Model) isTransferPossible(c *component, order *transfer) bool {
	switch {
	case m.paused, c.term == nil, order.to == c.term.Candidate:
		return false
	case order.to != "" && !slices.Contains(m.candidatesFor(c), m.candidate(order.to)):
		return false
	}
	return (order.force && order.to != "") || len(m.successors(c, order)) > 0
}

// countInHealthWindow counts the times that are less than the policy's
// health.window ago.
func (m *Model) countInHealthWindow(times []time.Time) (n int) {
	for _, at := range times {
		if m.now.Before(at.Add(time.Duration(m.policy.Health.Window))) {
			n++
		}
	}
	return n
}
