package model

import (
	"time"

	"github.com/leadership-journal/journald/journal"
)

// This file models rules Failure and CrashLoop.

// failure is a term that has failed or lapsed.
type failure struct {
	term       *term
	isReported bool
}

func (m *Model) settleTime() time.Duration {
	return min(10*time.Second, time.Duration(m.policy.LeaderlessAfter))
}

// stop notes the end of a term's work, unless that is known already.
func (t *term) stop(at time.Time) {
	if t.stoppedAt.IsZero() {
		t.stoppedAt = latestTime(at, t.beganAt, t.workingSince)
	}
}

// workTime returns for how long a term has worked so far, and whether it has begun at all.
func (m *Model) workTime(t *term) (time.Duration, bool) {
	switch {
	case t.workingSince.IsZero():
		return 0, false
	case t.stoppedAt.IsZero():
		return m.now.Sub(t.workingSince), true
	}
	return t.stoppedAt.Sub(t.workingSince), true
}

// noteStop takes the holder's reason for the stop of the open term.
func (m *Model) noteStop(c *component, reason string) {
	c.term.stop(m.now)
	switch {
	case journal.IsFailure(reason):
		m.addFailure(c, failure{term: c.term, isReported: true})
		c.loss.isOrderly, c.loss.isFailure = false, !c.loss.isLapse
	case reason == "lost" && c.term.released && !c.loss.isOrderly:
		c.loss.isLost = true
	}
}

func (c *component) hasFailed(t *term) bool {
	return len(c.failures) > 0 && c.failures[len(c.failures)-1].term == t
}

func (m *Model) addFailure(c *component, f failure) {
	if c.hasFailed(f.term) {
		return
	}
	if worked, _ := m.workTime(f.term); worked >= m.settleTime() {
		c.failures = nil
	}
	c.failures = append(c.failures, f)
}

// crashLoopSince returns the first failure of a crash loop that counts for rule NoLeader, or zero.
func (m *Model) crashLoopSince(c *component, isLeaderless bool) time.Time {
	n := len(c.failures)
	if n < 2 || (n == 2 && !c.failures[1].isReported) || !m.needsLeader(c) {
		return time.Time{}
	}
	if t := c.term; t != nil && !c.hasFailed(t) {
		if worked, _ := m.workTime(t); worked >= m.settleTime() {
			return time.Time{}
		}
	}
	first, last := c.failures[0].term.stoppedAt, c.failures[n-1].term.stoppedAt
	if isLeaderless || c.alerts["NoLeader"] != 0 || last.Sub(first) >= time.Duration(m.policy.LeaderlessAfter) {
		return first
	}
	return time.Time{}
}
