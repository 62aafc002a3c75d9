package model

import (
	"slices"
	"time"

	"github.com/leadership-journal/journald/journal"
	"github.com/leadership-journal/journald/policy"
)

// This file models the life of a term, one candidate's period as leader, as
// docs/decisions.md specifies it. A grant opens the term, the leader confirms
// its address and later releases its work, and a revoke ends the term. Events
// name their term by its session. The methods that apply one return its
// verdict.

// grant opens a term (rule Grant).
func (m *Model) grant(c *component, d *journal.Grant) string {
	switch {
	case m.managed() && d.Decision == nil:
		return "invalid"
	case c.term != nil && c.term.session == d.Session:
		return "duplicate"
	case c.sessions[d.Session] != nil || c.refused[d.Session]:
		return "stale"
	}
	// A lower revision of the lock shows that a later grant has overtaken this.
	if l := d.Lock; l != nil {
		if l.Revision < c.lock[l.Kind] {
			c.refused[d.Session] = true
			return "stale"
		}
		c.lock[l.Kind] = l.Revision
	}

	k := m.candidate(d.Candidate)
	if old := c.term; old != nil {
		// The old leader may not know that it was replaced (rule Supersede).
		m.end(c, "superseded")
		if old.Candidate != d.Candidate {
			c.overlaps = append(c.overlaps, old)
			if !old.released {
				c.stopping = append(c.stopping, old)
			}
		}
	}

	t := &term{
		Process: k.process(),
		session: d.Session,
		epoch:   m.sequence,
		began:   m.now,
	}
	t.forced = !k.isHealthy() && c.forcedTo() == k.name
	t.sole = d.Decision != nil && !t.forced && (k.lastFailed() || k.rank == "fail")
	if !m.anyOpenTerm(k.held) {
		m.lastContact[t.Process] = m.now // the first term begins with a full lease
	}

	c.transfer = nil
	c.term = t
	c.sessions[d.Session] = t
	t.unfit = k.lastFailed() && len(m.successors(c, nil)) > 0
	c.termStarts = append(c.termStarts, m.now)
	return "applied"
}

// forcedTo returns the candidate that an operator has forced to be the next
// holder, or "".
func (c *component) forcedTo() string {
	t := c.term
	if t == nil {
		t = c.last
	}
	if t != nil && t.yield != nil && t.yield.order != nil && t.yield.order.force {
		return t.yield.to
	}
	return ""
}

// epoch returns the epoch of the newest term, or 0 if there has been none.
func (c *component) epoch() uint64 {
	switch {
	case c.term != nil:
		return c.term.epoch
	case c.last != nil:
		return c.last.epoch
	}
	return 0
}

// end closes the open term. A holder that was told to yield, or that failed to
// confirm, has to wait before it may lead again.
func (m *Model) end(c *component, reason string) {
	t := c.term
	t.ended = m.now
	t.end = reason
	c.term = nil
	c.last = t

	k := m.candidate(t.Candidate)
	if k.incarnation != t.Incarnation {
		return // the process that held the term is gone
	}
	if t.yield != nil {
		k.heldDown = &holdDown{since: m.now, byTime: t.yield.order != nil, passed: k.isHealthy()}
	}
	if reason == "confirm-timeout" {
		k.heldDown = &holdDown{since: m.now, byTime: true}
		c.unconfirmed[t.Process] = true
	}
}

// confirm makes the leader's address the one that clients should see
// (rule Confirm).
func (m *Model) confirm(c *component, d *journal.Confirm) string {
	granted := c.sessions[d.Session]
	switch {
	case granted == nil:
		return "unknown-session"
	case granted != c.term || granted.Candidate != d.Candidate:
		return "stale"
	case d.Attempt <= granted.attempt:
		return "duplicate"
	}

	granted.attempt = d.Attempt
	info := &journal.LeaderInfo{
		Session:    d.Session,
		Candidate:  d.Candidate,
		Address:    d.Address,
		Properties: d.Properties,
	}
	if c.intent.Equal(info) {
		return "duplicate"
	}

	granted.confirmed = true
	c.intent = info
	clear(c.unconfirmed)
	return "applied"
}

// release records that a leader has stopped its work (rule Release). Its term
// stays open until it is revoked.
func (m *Model) release(c *component, d *journal.Release) string {
	granted := c.sessions[d.Session]
	switch {
	case granted == nil:
		return "unknown-session"
	case granted != c.term:
		c.stopping = slices.DeleteFunc(c.stopping, func(t *term) bool { return t == granted })
		return "stale"
	case granted.released:
		return "duplicate"
	}
	granted.released = true
	return "applied"
}

// revoke ends a term (rule Revoke).
func (m *Model) revoke(c *component, d *journal.Revoke) string {
	if c.term == nil || c.term.session != d.Session {
		// The revoke has either overtaken its grant, which must then be
		// refused, or it proves that an earlier term is over.
		if c.sessions[d.Session] == nil {
			c.refused[d.Session] = true
		}
		isRevoked := func(t *term) bool { return t.session == d.Session }
		c.stopping = slices.DeleteFunc(c.stopping, isRevoked)
		c.overlaps = slices.DeleteFunc(c.overlaps, isRevoked)
		return "stale"
	}

	if k := m.candidate(c.term.Candidate); d.Lease != nil && k.incarnation == c.term.Incarnation {
		k.expired = d.Lease.Sequence
	}
	if d.Decision != nil {
		// journald chooses the successor while the old term is still open.
		c.term.replacedBy = m.sequence
		c.term.successor = m.elect(c, c.term, d.Reason)
	}
	m.end(c, d.Reason)

	if d.Lease != nil {
		c.leaderlessSince = d.Lease.Renewed
	}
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
	c.intent = nil
	return "applied"
}

// pendingTransfer returns the order that is still to be carried out, or nil.
func (m *Model) pendingTransfer(c *component) *transfer {
	if order := c.transfer; order != nil && (!m.managed() || m.now.Before(order.until)) {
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

	c.term.yield = &yield{at: m.now, to: d.To, order: order}
	if order == nil && !c.term.unfit {
		c.yields = append(c.yields, m.now)
	}
	c.transfer = nil
	c.term.held = false
}

// order accepts an operator's transfer if it can be carried out
// (rule Transfer). It can replace an earlier yield only if the leader has
// ignored that one.
func (m *Model) order(c *component, d *journal.Transfer) string {
	order := &transfer{
		to:       d.To,
		force:    d.Force,
		sequence: m.sequence,
		until:    m.now.Add(time.Duration(m.policy.Lease.Duration)),
	}
	ignored := c.alerts["YieldIgnored"] != 0
	if !m.isPossible(c, order) || (c.term.yield != nil && !ignored) {
		return "invalid"
	}
	c.transfer = order
	return "applied"
}

// isPossible reports whether an order can be carried out, by the records alone.
func (m *Model) isPossible(c *component, order *transfer) bool {
	switch {
	case m.paused, c.term == nil, order.to == c.term.Candidate:
		return false
	case order.to != "" && !slices.Contains(m.candidatesFor(c), m.candidate(order.to)):
		return false
	}
	return (order.force && order.to != "") || len(m.successors(c, order)) > 0
}

// countInWindow counts the times in the policy's window.
func (m *Model) countInWindow(times []time.Time) (n int) {
	for _, at := range times {
		if m.now.Before(at.Add(time.Duration(m.policy.Health.Window))) {
			n++
		}
	}
	return n
}
