package model

import (
	"cmp"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// This file models rules Downtime and NoLeader.

// loss tells how a component has lost its leader. It holds until the next one works.
type loss struct {
	isOrderly    bool // the holder has let go by itself
	isLapse      bool // the journal shows that its lease has expired
	isNoted      bool // by a note, before any revoke
	isUnmeasured bool // and its last renewal is not known
	isFailure    bool // it has reported a failure
	isLost       bool // it has reported that its lease is lost

	shownAt time.Time // of the grant that has shown that a silent leader was gone
}

// updateLeaderless maintains the time since which the journal shows no working leader, although one is needed.
func (m *Model) updateLeaderless(c *component) {
	switch t := c.term; {
	case t != nil && m.isHeld(t) && !t.hasLapsed && t.confirmed:
		c.leaderlessSince, c.loss = time.Time{}, loss{}
	case !m.needsLeader(c):
		c.leaderlessSince = time.Time{}
	case c.leaderlessSince.IsZero():
		c.leaderlessSince = m.now
	}
}

func (m *Model) isHeld(t *term) bool {
	return !t.released && !t.wasLeft && m.leaveOf(t) == 0
}

func (m *Model) needsLeader(c *component) bool {
	return !c.hasEnded && c.isContended
}

// noteLapse dates the downtime by the holder's last renewal.
func (c *component) noteLapse(renewed time.Time) {
	c.term.stop(renewed)
	if t := c.term; c.leaderlessSince.IsZero() {
		c.leaderlessSince = latestTime(renewed, t.beganAt, t.workingSince)
	}
}

// noteLoss notes how a revoke ends the open term.
func (m *Model) noteLoss(c *component, d *journal.Revoke) {
	t := c.term
	if d.Lease == nil {
		m.noteStop(c, d.Reason)
	}
	switch {
	case d.Lease != nil:
		c.noteLapse(cmp.Or(d.Lease.Proven, d.Lease.Renewed))
		c.loss.isLapse = c.loss.isLapse || (!c.loss.isOrderly && !t.released && !c.loss.isFailure)
		if !t.released && !c.loss.isOrderly {
			m.addFailure(c, failure{term: t, isLapse: true})
			if !t.workingSince.IsZero() && d.Lease.Renewed.Sub(t.workingSince) < m.settleTime() {
				m.strike(t)
			}
		}
	case c.loss.isFailure, c.loss.isUnmeasured, c.loss.isLost && t.released,
		t.hasLapsed && t.released && (!m.candidate(t.Candidate).hasLeft || c.hasFailed(t)):
	case c.loss.isLapse && t.workingSince.IsZero(): // the downtime is still that of the holder before
	case d.Reason == "shutdown" || (t.released && m.isManaged()):
		c.loss.isOrderly, c.loss.isLapse = true, c.loss.isLapse && t.hasLapsed
	}
	switch {
	case m.isManaged():
	case d.Reason != "shutdown" && t.workingSince.IsZero():
	case (d.Reason == "released" || d.Reason == "yielded") && m.hasCandidate(c) && !c.loss.isFailure && !c.loss.isLost:
		c.loss.isOrderly = true
	}
}

// hasLease reports whether a process's lease still matters: it is a candidate, or has a term to release.
func (m *Model) hasLease(p Process) bool {
	k := m.candidate(p.Candidate)
	return (k.process() == p && k.joinSequence != 0) || m.anyOpenTerm(func(t *term) bool { return t.Process == p && !t.released })
}

// overdueSince returns the time from which rule NoLeader counts, or zero.
func (m *Model) overdueSince(c *component) time.Time {
	t, since := c.term, c.leaderlessSince
	if t != nil && m.needsLeader(c) && !m.endedLeases[t.Process].wasDropped && m.hasLeaseExpired(t) {
		since = earliestTime(since, latestTime(m.leaseEnd(t).Add(-time.Duration(m.policy.Lease.Duration)), t.beganAt, t.workingSince))
	}
	return earliestTime(since, m.crashLoopSince(c, !since.IsZero()))
}

// earliestTime ignores a zero time.
func earliestTime(a, b time.Time) time.Time {
	if a.IsZero() || (!b.IsZero() && b.Before(a)) {
		return b
	}
	return a
}

// awaitsFirstConfirm reports whether a new holder is about to end a gap that includes an outage of journald,
// or that only a recent grant has shown.
func (m *Model) awaitsFirstConfirm(c *component) bool {
	t := c.term
	if t != nil && !t.confirmed && m.now.Sub(c.loss.shownAt) < 2*time.Second {
		return true
	}
	return t != nil && m.isManaged() && !t.confirmed && m.overdueSince(c).Before(m.takeoverAt) &&
		m.now.Sub(earliestTime(t.beganAt, m.takeoverAt.Add(time.Duration(m.policy.LeaderlessAfter)))) < 2*time.Second
}
