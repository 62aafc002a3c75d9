package model

import (
	"maps"
	"slices"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// This file models rules Failure and FailingTerms.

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
		m.strike(c.term)
		c.term.failedAt = m.now
		c.loss.isOrderly, c.loss.isFailure = false, !c.loss.isLapse
	case reason == "lost" && c.term.released && !c.loss.isOrderly:
		c.loss.isLost = true
	}
}

// isInLockDelay models rule LockDelay.
func (m *Model) isInLockDelay(t *term) bool {
	return t.released && t.confirmed && !t.hasLapsed && !t.failedAt.IsZero() && !m.hasElapsed(t.failedAt, m.policy.Lease.LockDelay)
}

func (c *component) hasFailed(t *term) bool {
	return len(c.failures) > 0 && c.failures[len(c.failures)-1].term == t
}

// strikes are the failed terms of a candidate (rule FailingTerms).
type strikes struct {
	count       int
	sequence    uint64
	at, trialAt time.Time
}

// strikeTimes returns until when a candidate must not take over, and until when its failures count.
func (m *Model) strikeTimes(s strikes) (unfit, forgiven time.Time) {
	wait := time.Duration(m.policy.Health.HoldDown)
	if !s.trialAt.IsZero() {
		end := s.trialAt.Add(max(wait, 10*time.Second))
		return end, end
	}
	for range min(s.count-2, 5) {
		wait *= 2
	}
	return s.at.Add(wait), s.at.Add(wait + time.Duration(m.policy.Health.Window))
}

func (m *Model) strike(t *term) {
	k := m.candidate(t.Candidate)
	if t.epoch < k.strikes.sequence || k.incarnation == "" {
		return
	}
	if _, forgiven := m.strikeTimes(k.strikes); !t.stoppedAt.Before(forgiven) {
		k.strikes.count = 0
	}
	k.strikes = strikes{count: k.strikes.count + 1, sequence: m.sequence, at: m.now}
}

func (m *Model) beginTrial(k *candidate) {
	if _, forgiven := m.strikeTimes(k.strikes); !m.now.Before(forgiven) {
		k.strikes = strikes{}
	} else if k.strikes.trialAt.IsZero() {
		k.strikes.trialAt = m.now
	}
}

func (m *Model) keepsFailing(k *candidate, at time.Time) bool {
	_, forgiven := m.strikeTimes(k.strikes)
	return k.strikes.count >= 2 && at.Before(forgiven)
}

func (m *Model) isStruckOut(k *candidate) bool {
	unfit, _ := m.strikeTimes(k.strikes)
	return k.strikes.count >= 2 && m.now.Before(unfit)
}

func (m *Model) strikeSortKey(k *candidate) uint64 {
	if m.isStruckOut(k) || (len(k.components) > 1 && m.keepsFailing(k, m.now)) {
		return k.strikes.sequence
	}
	return 0
}

// failingNames returns the candidates that the alert CandidateFailing must name.
func (m *Model) failingNames() []string {
	names := slices.Sorted(maps.Keys(m.candidates))
	return slices.DeleteFunc(names, func(name string) bool {
		k := m.candidates[name]
		isInUse := func(component string) bool {
			return m.components[component] != nil && !m.components[component].hasEnded
		}
		return !m.keepsFailing(k, m.now) || !slices.ContainsFunc(k.components, isInUse)
	})
}

func (m *Model) needsCandidateFailingAlert() bool {
	names := m.failingNames()
	return len(names) > 0 && (m.alerts["CandidateFailing"] == 0 || slices.Equal(names, m.alertedNames))
}
