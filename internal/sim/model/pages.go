package model

import (
	"cmp"
	"slices"
	"time"

	"github.com/leadership-journal/journald/journal"
)

// This file models rules Page, CrashLoop and LeaderUnhealthy.

func (m *Model) isLed(c *component) bool {
	t := c.term
	return t != nil && m.isHeld(t) && !t.hasLapsed && t.confirmed && !c.hasEnded
}

// wantPages sets which pages should be open.
func (m *Model) wantPages(c *component, want map[string]bool) {
	unhealthy := m.unhealthyLeaderPage(c)
	for name, isDue := range map[string]bool{
		"NoLeader":        m.isPageDue(m.withoutWorkSince(c)) && !m.awaitsFirstConfirm(c) && !m.worksWithoutAgent(c),
		"LeaderSilent":    m.isLeaderSilent(c) && c.lossPage() == 0,
		"SoleUnhealthy":   unhealthy == "SoleUnhealthy",
		"YieldBlocked":    unhealthy == "YieldBlocked",
		"LeaderUnhealthy": unhealthy == "LeaderUnhealthy",
	} {
		raised := c.alerts[name]
		want[name] = !c.hasEnded && (isDue || raised != 0) && !m.hasRecovered(c, raised)
	}
}

// withoutWorkSince extends a gap by the illness before it, unless that has its own page.
func (m *Model) withoutWorkSince(c *component) time.Time {
	since, i := m.overdueSince(c), c.illness
	isRecent := !i.since.IsZero() && !m.hasTimedOut(i.until, m.policy.Health.StaleAfter)
	if isRecent && i.since.Before(since) && m.now.Sub(since) >= 2*time.Second && !c.hasHealthPage() && (c.term == nil || c.term.confirmed) {
		return i.since
	}
	return since
}

func (m *Model) isPageDue(since time.Time) bool {
	return m.hasTimedOut(since, m.policy.LeaderlessAfter) && m.hasElapsed(m.takeoverAt, m.policy.LeaderlessAfter)
}

// lossPage returns the sequence of the oldest open page for the lack of a leader, or 0.
func (c *component) lossPage() uint64 {
	a, b := c.alerts["NoLeader"], c.alerts["LeaderSilent"]
	return min(cmp.Or(a, b), cmp.Or(b, a))
}

func (c *component) hasHealthPage() bool {
	return c.alerts["SoleUnhealthy"]+c.alerts["YieldBlocked"]+c.alerts["LeaderUnhealthy"] != 0
}

func (m *Model) hasRecovered(c *component, raised uint64) bool {
	t := c.term
	if m.hasUnfitWinner(c) {
		return false
	}
	if !m.isLed(c) {
		return m.worksWithoutAgent(c) && !c.hasHealthPage()
	}
	if t.former != nil && t.repeatSequence < t.former.replacedBy {
		return false
	}
	// An instance that has just taken over needs one lease to learn whether the holder is alive.
	k := m.candidate(t.Candidate)
	isUnproven := (t.confirmSequence < raised || t.workingSince.Before(m.takeoverAt)) && !m.hasElapsed(m.takeoverAt, m.policy.Lease.Duration)
	if m.isManaged() && (isUnproven || !m.leaseEnd(t).IsZero() || k.process() != t.Process) {
		return false
	}
	hasNoChecks := len(k.checks) == 0 &&
		(k.incarnation == "" || m.hasElapsed(latestTime(t.workingSince, k.startedAt), m.policy.Health.StaleAfter))
	mustPass := c.hasHealthPage() || (k.hadChecks && len(k.checks) == 0 && !m.isManaged())
	isHealthy := !m.isFailing(k) && !k.lastHealthRunFailed() && (k.health == "pass" || !mustPass || hasNoChecks)
	return isHealthy && !m.isLeaderSilent(c) && m.hasPassedTrial(c)
}

func (m *Model) worksWithoutAgent(c *component) bool {
	t := c.term
	if t == nil || !t.confirmed || t.released {
		return false
	}
	return m.outlivesLeave(t)
}

// illness is the time under unhealthy leaders. until is zero while the present leader is one.
type illness struct{ since, until time.Time }

func (m *Model) updateIllness(c *component) {
	i := &c.illness
	isRecent := !i.since.IsZero() && !m.hasTimedOut(i.until, m.policy.Health.StaleAfter)
	k := &candidate{}
	if m.isLed(c) {
		k = m.candidate(c.term.Candidate)
	}
	switch {
	case isRecent && (m.isFailing(k) || k.lastHealthRunFailed()):
		i.until = time.Time{}
	case m.isFailing(k):
		*i = illness{since: m.now}
	case c.hasEnded, k.health == "pass":
		*i = illness{}
	default:
		i.until = cmp.Or(i.until, m.now)
	}
}

// unhealthyLeaderPage returns the name of the page that is due, or "".
func (m *Model) unhealthyLeaderPage(c *component) string {
	switch t := c.term; {
	case !m.isLed(c) || c.hasHealthPage() || t.silence != nil || !c.illness.until.IsZero() || !m.isPageDue(c.illness.since):
		if m.hasUnfitWinner(c) && !c.hasHealthPage() && c.lossPage() == 0 && m.hasElapsed(m.takeoverAt, m.policy.LeaderlessAfter) {
			return "LeaderUnhealthy"
		}
		return ""
	case t.electedWhileFailing:
		return "SoleUnhealthy"
	case t.yieldBlocked:
		return "YieldBlocked"
	}
	return "LeaderUnhealthy"
}

// failure is a term in a series of short ones.
type failure struct {
	term                                      *term
	at                                        time.Time // the term's first stop
	isReported, isLapse, isOrderly, isRelapse bool

	// These are about the series up to this term.
	isSeamless    bool
	gaps          time.Duration
	firstSequence uint64
}

func (m *Model) trialTime() time.Duration {
	return min(time.Minute, time.Duration(m.policy.Health.HoldDown))
}

func (m *Model) isShort(c *component) bool {
	worked, _ := m.workTime(c.term)
	return worked < m.trialTime() || (c.lossPage() != 0 && c.lossPage() < c.term.epoch)
}

func (c *component) relapses() (n int) {
	for _, f := range c.failures {
		if f.isRelapse {
			n++
		}
	}
	return n
}

func (c *component) isInCrashLoop() bool {
	return c.relapses() >= 3 && !c.failures[len(c.failures)-1].isSeamless
}

func (m *Model) addFailure(c *component, f failure) {
	if c.hasFailed(f.term) || (f.term.workingSince.IsZero() && !f.isReported) {
		return
	}
	f.at = f.term.stoppedAt
	if !m.isShort(c) {
		c.failures = []failure{m.continueSeries(nil, f)}
		return
	}
	isOnlyObserved := !m.isManaged() && !m.hasCandidate(c)
	if n := len(c.failures); n > 0 && isOnlyObserved && c.lossPage() == 0 && c.silenceEndedAt.After(c.failures[n-1].at) {
		c.failures = nil
	}
	if f.isRelapse = f.isReported; len(c.failures) > 0 {
		k := m.candidate(f.term.Candidate)
		worked, _ := m.workTime(f.term)
		isRestarted := k.joinedAt.After(c.failures[0].at) || (k.usedAt.IsZero() && len(c.failures) >= 3)
		isRepeated := slices.ContainsFunc(c.failures, func(earlier failure) bool { return k.isHolderOf(earlier.term) })
		f.isRelapse = f.isReported || isRestarted || isRepeated || (f.isLapse && worked < m.settleTime())
	}
	c.failures = append(c.failures, m.continueSeries(c.failures, f))
}

// continueSeries notes whether the terms still pass between running processes without much of a gap.
func (m *Model) continueSeries(series []failure, f failure) failure {
	f.isSeamless, f.firstSequence = true, m.sequence
	if n := len(series); n > 0 {
		last := series[n-1]
		f.isSeamless, f.firstSequence, f.gaps = last.isSeamless, last.firstSequence, last.gaps+max(f.term.workingSince.Sub(last.at), 0)
	}
	k := m.candidate(f.term.Candidate)
	isSameProcess := k.process() == f.term.Process && k.joinSequence != 0 && k.joinSequence < f.firstSequence
	f.isSeamless = f.isSeamless && isSameProcess && !f.isReported && f.gaps < time.Duration(m.policy.LeaderlessAfter)
	return f
}

// noteEnd counts a term that has neither reported a failure nor lapsed.
func (m *Model) noteEnd(c *component, reason string) {
	t := c.term
	t.stop(m.now)
	isOrderly := t.released || c.loss.isOrderly || slices.Contains([]string{"released", "yielded", "shutdown"}, reason)
	if t.mayProveOrderly = reason == "superseded" && !c.hasFailed(t); t.mayProveOrderly {
		before := slices.Clone(c.failures)
		m.countEnd(c, true)
		t.failuresIfOrderly, c.failures = c.failures, before
	}
	m.countEnd(c, isOrderly)
}

// noteOvertakenStop takes the report of a stop that has arrived just after the successor's grant.
func (m *Model) noteOvertakenStop(c *component, t *term, reason string) {
	if t == nil || t != c.lastEndedTerm || c.term == nil || m.isManaged() || m.now.Sub(t.stoppedAt) > 2*time.Second {
		return
	}
	if t.mayProveOrderly && c.hasFailed(t) && !journal.IsFailure(reason) && reason != "lost" && reason != "expired" {
		c.failures = t.failuresIfOrderly
	}
	t.mayProveOrderly = false
}

func (m *Model) countEnd(c *component, isOrderly bool) {
	t := c.term
	worked, hasWorked := m.workTime(t)
	switch {
	case !hasWorked, c.hasFailed(t), c.failures == nil && (c.lastEndedTerm == nil || !m.isShort(c)):
	case t.yield == nil && (!isOrderly || worked < m.settleTime()):
		m.addFailure(c, failure{term: t, isOrderly: isOrderly})
	case !c.isInCrashLoop() || !m.isShort(c):
		c.failures = nil
	}
}

func (m *Model) hasPassedTrial(c *component) bool {
	if c.relapses() == 0 {
		return true
	}
	trial := m.trialTime()
	if last := c.failures[len(c.failures)-1]; !last.isReported && !last.isOrderly {
		trial += time.Duration(m.policy.Lease.Duration)
	}
	k := m.candidate(c.term.Candidate)
	return m.now.Sub(c.term.workingSince) >= trial && (m.isManaged() || len(m.aliveCandidates([]*candidate{k})) == 1)
}

// crashLoopSince returns the first failure of a crash loop that counts for rule NoLeader, or zero.
func (m *Model) crashLoopSince(c *component, isLeaderless bool) time.Time {
	if !c.isInCrashLoop() {
		return time.Time{}
	}
	if t := c.term; t != nil && !c.hasFailed(t) {
		if worked, _ := m.workTime(t); worked >= m.trialTime() {
			return time.Time{}
		}
	}
	first, last := c.failures[0].at, c.failures[len(c.failures)-1].at
	if isLeaderless || last.Sub(first) >= time.Duration(m.policy.LeaderlessAfter) {
		return first
	}
	return time.Time{}
}
